from _flag import CONFORM, EJECT, KEEP, STRICT, FlagBoundary, Flag, IntFlag
from _enum import Enum, EnumDict, EnumMeta, EnumType, IntEnum, ReprEnum, StrEnum, auto, member, nonmember, unique
from _enum import MemberProperty as property


class EnumCheck(StrEnum):
    CONTINUOUS = "no skipped integer values"
    NAMED_FLAGS = "multi-flag aliases may not contain unnamed flags"
    UNIQUE = "one name per value"


CONTINUOUS, NAMED_FLAGS, UNIQUE = EnumCheck


def _check_unique(cls):
    if aliases := [f"{name} -> {item.name}" for name, item in cls.__members__.items() if name != item.name]:
        raise ValueError(f"aliases found in {cls!r}: {', '.join(aliases)}")


def _check_continuous(cls):
    values = {item.value for item in cls} or {1}
    kind, wanted = "enum", range(min(values), max(values))
    if issubclass(cls, Flag):
        kind, wanted = "flag", [1 << bit for bit in range(min(values).bit_length(), max(values).bit_length())]
    if missing := [str(value) for value in wanted if value not in values]:
        raise ValueError(f"invalid {kind} {cls.__name__!r}: missing values {', '.join(missing)}"[:256])


def _check_named(cls):
    known, single, _ = cls._masks()
    if names := [name for name, item in cls.__members__.items() if item.value > 0 and item.value & ~single]:
        bits = known & ~single
        who = f"aliases {', '.join(names[:-1])} and {names[-1]} are" if names[1:] else f"alias {names[0]} is"
        raise ValueError(f"invalid Flag {cls.__name__!r}: {who} missing {'combined values of' if bits & bits - 1 else 'value'} "
                         f"{bits:#x} [use enum.show_flag_values(value) for details]")


def verify(*checks):
    def decorate(cls):
        if not isinstance(cls, EnumType):
            raise TypeError("the 'verify' decorator only works with Enum and Flag")
        for check in checks:
            {UNIQUE: _check_unique, CONTINUOUS: _check_continuous, NAMED_FLAGS: _check_named}[check](cls)
        return cls
    return decorate


def show_flag_values(value):
    value = getattr(value, "value", value)
    return [1 << bit for bit in range(value.bit_length()) if value >> bit & 1]
