from _re import compile as _compile, escape as _escape

whitespace = " \t\n\r\v\f"
ascii_lowercase = "abcdefghijklmnopqrstuvwxyz"
ascii_uppercase = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
ascii_letters = ascii_lowercase + ascii_uppercase
digits = "0123456789"
hexdigits = digits + "abcdef" + "ABCDEF"
octdigits = "01234567"
punctuation = r"""!"#$%&'()*+,-./:;<=>?@[\]^_`{|}~"""
printable = digits + ascii_letters + punctuation + whitespace


def capwords(s, sep=None):
    return (sep or " ").join([word.capitalize() for word in s.split(sep)])


class Template:
    delimiter = "$"
    idpattern = "(?a:[_a-z][_a-z0-9]*)"
    braceidpattern = None
    flags = 2                                  # re.IGNORECASE

    def __init__(self, template):
        self.template = template

    @classmethod
    def _prepare(cls):
        mark, braced = _escape(cls.delimiter), cls.braceidpattern or cls.idpattern
        usual = mark + f"(?:(?P<escaped>{mark})|(?P<named>{cls.idpattern})|{{(?P<braced>{braced})}}|(?P<invalid>))"
        cls.pattern = _compile(cls.__dict__.get("pattern", usual), cls.flags | 64)     # re.VERBOSE

    def __init_subclass__(cls):
        super().__init_subclass__()
        cls._prepare()

    def _filled(self, mapping, named, is_safe):
        def fill(found):
            name = found["named"] or found["braced"]
            if found["escaped"] is not None:
                return self.delimiter
            if name is not None:
                try:
                    return str(named[name] if name in named else mapping[name])
                except KeyError:
                    if not is_safe:
                        raise
            if is_safe:
                return found[0]
            lines = self.template[:found.start("invalid")].splitlines() or [" "]
            raise ValueError(f"Invalid placeholder in string: line {len(lines)}, col {len(lines[-1])}")
        return self.pattern.sub(fill, self.template)

    def substitute(self, mapping={}, /, **kws): return self._filled(mapping, kws, is_safe=False)
    def safe_substitute(self, mapping={}, /, **kws): return self._filled(mapping, kws, is_safe=True)
    def is_valid(self): return all([found["invalid"] is None for found in self.pattern.finditer(self.template)])

    def get_identifiers(self):
        names = [found["named"] or found["braced"] for found in self.pattern.finditer(self.template)]
        return list(dict.fromkeys(filter(None, names)))


Template._prepare()


def _split_field(field_name, /):
    """Returns the first part of a field's name, and for each further part whether it is an attribute, and its key."""
    end = min([place for place in (field_name.find("."), field_name.find("[")) if place >= 0] or [len(field_name)])
    first, rest, steps = field_name[:end], field_name[end:], []
    while rest:
        if rest[0] == "[":
            key, _, rest = rest[1:].partition("]")
            steps.append((False, int(key) if key.isdigit() else key))
        else:
            end = min([place for place in (rest.find(".", 1), rest.find("[")) if place >= 0] or [len(rest)])
            steps.append((True, rest[1:end]))
            rest = rest[end:]
    return int(first) if first.isdigit() else first, iter(steps)


class Formatter:
    """Implements str.format in steps that a subclass can override."""

    def format(self, format_string, /, *args, **kwargs):
        return self.vformat(format_string, args, kwargs)

    def vformat(self, format_string, args, kwargs):
        used = set()
        result, _ = self._vformat(format_string, args, kwargs, used, 0)
        self.check_unused_args(used, args, kwargs)
        return result

    def _vformat(self, format_string, args, kwargs, used, number):
        result = []
        for text, name, spec, conversion in self.parse(format_string):
            result.append(text)
            if name is None:
                continue
            if name.isdigit() and number or not name and number is None:
                raise ValueError("cannot switch from manual field specification to automatic field numbering")
            if name.isdigit():
                number = None
            elif not name:
                name = f"{number}{name}"
                number += 1
            value, key = self.get_field(name, args, kwargs)
            used.add(key)
            value = self.convert_field(value, conversion)
            spec, number = self._vformat(spec, args, kwargs, used, number) if "{" in spec else (spec, number)
            result.append(self.format_field(value, spec))
        return "".join(result), number

    def parse(self, format_string):
        """Yields literal text and the following field's name, format and conversion, or None."""
        text = ""
        place = 0
        while place < len(format_string):
            letter = format_string[place]
            place += 1
            if letter not in "{}":
                text += letter
            elif format_string[place:place + 1] == letter:
                yield text + letter, None, None, None
                text = ""
                place += 1
            elif letter == "}":
                raise ValueError("Single '}' encountered in format string")
            else:
                start, depth = place, 1
                while depth and place < len(format_string):
                    depth += {"{": 1, "}": -1}.get(format_string[place], 0)
                    place += 1
                if depth:
                    raise ValueError("expected '}' before end of string" if start < place else
                                     "Single '{' encountered in format string")
                name, _, spec = format_string[start:place - 1].partition(":")
                name, _, conversion = name.partition("!")
                yield text, name, spec, conversion or None
                text = ""
        if text:
            yield text, None, None, None

    def get_field(self, field_name, args, kwargs):
        first, steps = _split_field(field_name)
        value = self.get_value(first, args, kwargs)
        for is_attribute, key in steps:
            value = getattr(value, key) if is_attribute else value[key]
        return value, first

    def get_value(self, key, args, kwargs):
        return args[key] if isinstance(key, int) else kwargs[key]

    def check_unused_args(self, used_args, args, kwargs):
        pass

    def format_field(self, value, format_spec):
        return format(value, format_spec)

    def convert_field(self, value, conversion):
        if conversion is None:
            return value
        if conversion not in ("s", "r", "a"):
            raise ValueError(f"Unknown conversion specifier {conversion!s}")
        return {"s": str, "r": repr, "a": ascii}[conversion](value)
