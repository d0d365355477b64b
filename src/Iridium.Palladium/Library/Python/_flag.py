from _enum import Enum, EnumType, ReprEnum, StrEnum


class FlagBoundary(StrEnum):
    """Determines how bits that belong to no member are handled."""

    __module__ = "enum"
    STRICT = "strict"
    CONFORM = "conform"
    EJECT = "eject"
    KEEP = "keep"


STRICT, CONFORM, EJECT, KEEP = FlagBoundary


def _bits(number, width):
    return f"0b{int(number < 0)} {number % (1 << width):0{width}b}"


class Flag(Enum, boundary=STRICT):
    __module__ = "enum"

    @staticmethod
    def _generate_next_value_(name, start, count, last_values):
        if not last_values:
            return start if start is not None else 1
        try:
            return 1 << max(last_values).bit_length()
        except (AttributeError, TypeError):
            raise TypeError(f"invalid flag value {last_values[-1]!r}") from None

    @classmethod
    def _masks(cls):
        """Returns the masks of all members, of single-bit members, and of all bits up to the highest."""
        known = single = 0
        for item in cls._member_map_.values():
            known |= item._value_
            if item._value_.bit_count() == 1:
                single |= item._value_
        return known, single, (1 << known.bit_length()) - 1

    @classmethod
    def _missing_(cls, value):
        if not isinstance(value, int):
            raise ValueError(f"{value!r} is not a valid {cls.__qualname__}")
        value = int(value)
        known, single, all_bits = cls._masks()
        boundary = cls._boundary_
        if not ~all_bits <= value <= all_bits or value & (all_bits ^ known):
            if boundary is STRICT:
                width = max(value.bit_length(), known.bit_length())
                raise ValueError(f"{cls!r} invalid value {value!r}\n"
                                 f"    given {_bits(value, width)}\n  allowed {_bits(known, width)}")
            if boundary is CONFORM:
                value &= known
            elif boundary is EJECT:
                return value
            elif value < 0:
                value += max(all_bits + 1, 1 << value.bit_length())
        if value < 0:
            value = value + all_bits + 1 if boundary is KEEP else value & single
        found = cls._value2member_map_.get(value)
        return found if found is not None else cls._composite(value, known)

    @classmethod
    def _composite(cls, value, known):
        data_type = cls._member_type_
        item = object.__new__(cls) if data_type is object else data_type.__new__(cls, value)
        names = [single._name_ for single in cls._singles(value)]
        if value & known & ~cls._masks()[1]:   # bits that occur only in multi-bit members
            names += [name for name, other in cls._member_map_.items()
                      if other._value_.bit_count() > 1 and other._value_ & value == other._value_]
        if names and value & ~known:
            names.append(str(value & ~known))
        item._name_ = "|".join(names) or None
        item._value_ = value
        item.__objclass__ = cls
        cls._value2member_map_[value] = item
        return item

    @classmethod
    def _singles(cls, value):
        return [item for item in cls if item._value_ & value]

    def _other(self, other):
        """Returns the bits of the other operand, or None if it is incompatible."""
        if isinstance(other, type(self)):
            return other._value_
        return other if self._member_type_ is not object and isinstance(other, int) else None

    def __or__(self, other):
        bits = self._other(other)
        return NotImplemented if bits is None else type(self)(self._value_ | bits)

    def __and__(self, other):
        bits = self._other(other)
        return NotImplemented if bits is None else type(self)(self._value_ & bits)

    def __xor__(self, other):
        bits = self._other(other)
        return NotImplemented if bits is None else type(self)(self._value_ ^ bits)

    __ror__ = __or__
    __rand__ = __and__
    __rxor__ = __xor__

    def __invert__(self):
        if self._boundary_ in (EJECT, KEEP):
            return type(self)(~self._value_)
        return type(self)(type(self)._masks()[1] & ~self._value_)

    def __contains__(self, other):
        if not isinstance(other, type(self)):
            raise TypeError("unsupported operand type(s) for 'in': "
                            f"{type(other).__qualname__!r} and {type(self).__qualname__!r}")
        return other._value_ & self._value_ == other._value_

    def __iter__(self):
        return iter(type(self)._singles(self._value_))

    def __len__(self):
        return self._value_.bit_count()

    def __bool__(self):
        return bool(self._value_)

    def __repr__(self):
        name = "" if self._name_ is None else f".{self._name_}"
        return f"<{type(self).__name__}{name}: {self._value_!r}>"

    def __str__(self):
        if self._name_ is None:
            return f"{type(self).__name__}({self._value_!r})"
        return f"{type(self).__name__}.{self._name_}"


class IntFlag(int, ReprEnum, Flag, boundary=KEEP):
    """Most methods come from `int`. The ones below come from Flag."""

    __module__ = "enum"
    __repr__ = Flag.__repr__
    __str__ = ReprEnum.__str__
    __or__ = __ror__ = Flag.__or__
    __and__ = __rand__ = Flag.__and__
    __xor__ = __rxor__ = Flag.__xor__
    __invert__ = Flag.__invert__
    __contains__ = Flag.__contains__
    __iter__ = Flag.__iter__
    __len__ = Flag.__len__
