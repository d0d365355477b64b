import os
import re
from collections import ChainMap
from collections.abc import MutableMapping
from functools import partial

DEFAULTSECT = "DEFAULT"
MAX_INTERPOLATION_DEPTH = 10
_unset = object()


class Error(Exception):
    def __init__(self, msg=""):
        super().__init__(msg)
        self.message = msg

    def __repr__(self):
        return self.message

    __str__ = __repr__


def _place(source, lineno):
    return f"While reading from {source!r}{'' if lineno is None else f' [line {lineno:2d}]'}: "


class NoSectionError(Error):
    def __init__(self, section):
        super().__init__(f"No section: {section!r}")
        self.section, self.args = section, (section,)


class NoOptionError(Error):
    def __init__(self, option, section):
        super().__init__(f"No option {option!r} in section: {section!r}")
        self.option, self.section = self.args = option, section


class DuplicateSectionError(Error):
    def __init__(self, section, source=None, lineno=None):
        super().__init__(f"{'Section' if source is None else _place(source, lineno) + 'section'} {section!r} already exists")
        self.section, self.source, self.lineno = self.args = section, source, lineno


class DuplicateOptionError(Error):
    def __init__(self, section, option, source=None, lineno=None):
        start = "Option" if source is None else _place(source, lineno) + "option"
        super().__init__(f"{start} {option!r} in section {section!r} already exists")
        self.section, self.option, self.source, self.lineno = self.args = section, option, source, lineno


class InterpolationError(Error):
    def __init__(self, option, section, msg):
        super().__init__(msg)
        self.option, self.section, self.args = option, section, (option, section, msg)


class InterpolationSyntaxError(InterpolationError):
    pass


class InterpolationMissingOptionError(InterpolationError):
    def __init__(self, option, section, rawval, reference):
        super().__init__(option, section, f"Bad value substitution: option {option!r} in section {section!r} contains an interpolation "
                                          f"key {reference!r} which is not a valid option name. Raw value: {rawval!r}")
        self.reference, self.args = reference, (option, section, rawval, reference)


class InterpolationDepthError(InterpolationError):
    def __init__(self, option, section, rawval):
        super().__init__(option, section, f"Recursion limit exceeded in value substitution: option {option!r} in section {section!r} "
                                          f"contains an interpolation key which cannot be substituted in {MAX_INTERPOLATION_DEPTH} "
                                          f"steps. Raw value: {rawval!r}")
        self.args = option, section, rawval


class ParsingError(Error):
    def __init__(self, source):
        super().__init__(f"Source contains parsing errors: {source!r}")
        self.source, self.errors, self.args = source, [], (source,)

    def append(self, lineno, line):
        self.errors.append((lineno, line))
        self.message += f"\n\t[line {lineno:2d}]: {line!r}"


class MissingSectionHeaderError(ParsingError):
    def __init__(self, filename, lineno, line):
        Error.__init__(self, f"File contains no section headers.\nfile: {filename!r}, line: {lineno}\n{line!r}")
        self.source, self.lineno, self.line = self.args = filename, lineno, line


class MultilineContinuationError(ParsingError):
    def __init__(self, filename, lineno, line):
        Error.__init__(self, f"Key without value continued with an indented line.\nfile: {filename!r}, line: {lineno}\n{line!r}")
        self.source, self.lineno, self.line = self.args = filename, lineno, line


class Interpolation:
    def before_get(self, parser, section, option, value, defaults): return value
    def before_set(self, parser, section, option, value): return value
    def before_read(self, parser, section, option, value): return value
    def before_write(self, parser, section, option, value): return value


class _References(Interpolation):
    """`_reference` matches the mark: doubled, with a name, or by itself, which is an error."""

    def before_get(self, parser, section, option, value, defaults):
        return self._expand(parser, section, option, value, defaults, 1)

    def before_set(self, parser, section, option, value):
        for match in self._reference.finditer(value):
            if len(match[0]) == 1:
                raise ValueError(f"invalid interpolation syntax in {value!r} at position {match.start()}")
        return value

    def _expand(self, parser, section, option, text, values, depth):
        raw = parser.get(section, option, raw=True, fallback=text)
        if depth > MAX_INTERPOLATION_DEPTH:
            raise InterpolationDepthError(option, section, raw)

        def replace(match):
            mark, rest = match[0][0], text[match.start():]
            if len(match[0]) == 1:
                raise InterpolationSyntaxError(
                    option, section, f"bad interpolation variable reference {rest!r}" if rest[1:2] == self._bracket
                    else f"{mark!r} must be followed by {mark!r} or {self._bracket!r}, found: {rest!r}")
            if match[1] is None:
                return mark
            try:
                where, name, value, around = self._find(parser, section, option, match[1], values)
            except (KeyError, NoSectionError, NoOptionError):
                raise InterpolationMissingOptionError(option, section, raw, match[1]) from None
            return self._expand(parser, where, name, value, around, depth + 1) if mark in value else value

        return self._reference.sub(replace, text)


class BasicInterpolation(_References):
    _reference, _bracket = re.compile(r"%(?:%|\(([^)]+)\)s)?"), "("

    def _find(self, parser, section, option, name, values):
        return section, option, values[parser.optionxform(name)], values


class ExtendedInterpolation(_References):
    _reference, _bracket = re.compile(r"\$(?:\$|\{([^}]+)\})?"), "{"

    def _find(self, parser, section, option, path, values):
        where, colon, name = path.rpartition(":")
        if ":" in where:
            raise InterpolationSyntaxError(option, section, f"More than one ':' found: {path!r}")
        name = parser.optionxform(name)
        value = parser.get(where, name, raw=True) if colon else values[name]
        return where or section, name, value, dict(parser.items(where or section, raw=True))


class RawConfigParser(MutableMapping):
    BOOLEAN_STATES = {"1": True, "yes": True, "true": True, "on": True, "0": False, "no": False, "false": False, "off": False}
    SECTCRE = re.compile(r"\[(?P<header>.+)\]")
    _DEFAULT_INTERPOLATION = Interpolation()

    def __init__(self, defaults=None, dict_type=dict, allow_no_value=False, *, delimiters=("=", ":"), comment_prefixes=("#", ";"),
                 inline_comment_prefixes=None, strict=True, empty_lines_in_values=True, default_section=DEFAULTSECT,
                 interpolation=_unset, converters=None):
        self._dict = dict_type
        self._sections, self._defaults = dict_type(), dict_type()
        self._allow_no_value, self._strict, self._empty_lines_in_values = allow_no_value, strict, empty_lines_in_values
        self._delimiters, self._comment_prefixes = tuple(delimiters), tuple(comment_prefixes or ())
        self._delimiter = re.compile("|".join(map(re.escape, delimiters)))
        self._inline_comment = inline_comment_prefixes and re.compile(rf"(?<!\S)(?:{'|'.join(map(re.escape, inline_comment_prefixes))})")
        self._interpolation = self._DEFAULT_INTERPOLATION if interpolation is _unset else interpolation or Interpolation()
        self.default_section = default_section
        for name, convert in (converters or {}).items():
            setattr(self, f"get{name}", partial(self._get_conv, conv=convert))
        for name, value in (defaults or {}).items():
            is_kept = value is None or not isinstance(self, ConfigParser)
            self._defaults[self.optionxform(name)] = value if is_kept else str(value)

    def defaults(self): return self._defaults
    def sections(self): return list(self._sections)
    def has_section(self, section): return section in self._sections
    def optionxform(self, optionstr): return optionstr.lower()
    def options(self, section): return list({**self._own(section, allows_default=False), **self._defaults})

    def _own(self, section, allows_default=True):
        if allows_default and (not section or section == self.default_section):
            return self._defaults
        if section not in self._sections:
            raise NoSectionError(section)
        return self._sections[section]

    def add_section(self, section):
        if section == self.default_section:
            raise ValueError(f"Invalid section name: {section!r}")
        if section in self._sections:
            raise DuplicateSectionError(section)
        self._sections[section] = self._dict()

    def remove_section(self, section):
        return self._sections.pop(section, None) is not None

    def has_option(self, section, option):
        is_known = not section or section in self
        return is_known and self.optionxform(option) in ChainMap(self._own(section), self._defaults)

    def remove_option(self, section, option):
        return self._own(section).pop(self.optionxform(option), _unset) is not _unset

    def set(self, section, option, value=None):
        if value:
            value = self._interpolation.before_set(self, section, option, value)
        self._own(section)[self.optionxform(option)] = value

    def _visible(self, section, vars):
        given = {self.optionxform(name): value if value is None else str(value) for name, value in (vars or {}).items()}
        return ChainMap(given, self._own(section), self._defaults)

    def get(self, section, option, *, raw=False, vars=None, fallback=_unset):
        if fallback is not _unset and section not in self:
            return fallback
        values, option = self._visible(section, vars), self.optionxform(option)
        if option not in values:
            if fallback is _unset:
                raise NoOptionError(option, section)
            return fallback
        value = values[option]
        return value if raw or value is None else self._interpolation.before_get(self, section, option, value, values)

    def _get_conv(self, section, option, conv, *, raw=False, vars=None, fallback=_unset):
        try:
            return conv(self.get(section, option, raw=raw, vars=vars))
        except (NoSectionError, NoOptionError):
            if fallback is _unset:
                raise
            return fallback

    def getint(self, section, option, **options): return self._get_conv(section, option, int, **options)
    def getfloat(self, section, option, **options): return self._get_conv(section, option, float, **options)
    def getboolean(self, section, option, **options): return self._get_conv(section, option, self._convert_to_boolean, **options)

    def _convert_to_boolean(self, value):
        if value.lower() not in self.BOOLEAN_STATES:
            raise ValueError(f"Not a boolean: {value}")
        return self.BOOLEAN_STATES[value.lower()]

    def items(self, section=_unset, raw=False, vars=None):
        if section is _unset:
            return super().items()
        return [(name, self.get(section, name, raw=raw, vars=vars)) for name in {**self._defaults, **self._own(section)}]

    def read(self, filenames, encoding=None):
        done = []
        for name in [filenames] if isinstance(filenames, (str, bytes, os.PathLike)) else filenames:
            try:
                with open(name, encoding=encoding) as file:
                    self.read_file(file, name)
            except OSError:
                continue
            done.append(os.fspath(name))
        return done

    def read_string(self, string, source="<string>"):
        self.read_file(re.findall(r".*\n|.+", string), source)

    def read_file(self, f, source=None):
        reader = _Reader(self, getattr(f, "name", "<???>") if source is None else source)
        try:
            for number, line in enumerate(f, 1):
                reader.read(number, line)
        finally:
            reader.store()
        if reader.error.errors:
            raise reader.error

    def read_dict(self, dictionary, source="<dict>"):
        for section, values in dictionary.items():
            section, seen = str(section), set()
            if section not in self:
                self.add_section(section)
            for name, value in values.items():
                name = self.optionxform(str(name))
                if self._strict and name in seen:
                    raise DuplicateOptionError(section, name, source)
                seen.add(name)
                self.set(section, name, value if value is None else str(value))

    def write(self, fp, space_around_delimiters=True):
        delimiter = f" {self._delimiters[0]} " if space_around_delimiters else self._delimiters[0]
        for section in self if self._defaults else self._sections:
            fp.write(f"[{section}]\n")
            for name, value in self._own(section).items():
                value = self._interpolation.before_write(self, section, name, value)
                rest = "" if value is None and self._allow_no_value else delimiter + str(value).replace("\n", "\n\t")
                fp.write(f"{name}{rest}\n")
            fp.write("\n")

    def __contains__(self, key): return key == self.default_section or key in self._sections
    def __len__(self): return len(self._sections) + 1
    def __iter__(self): return iter([self.default_section, *self._sections])

    def __getitem__(self, key):
        if key not in self:
            raise KeyError(key)
        return SectionProxy(self, key)

    def __setitem__(self, key, value):
        if isinstance(value, SectionProxy) and value.parser is self and value.name == key:
            return
        if key in self:
            self._own(key).clear()
        self.read_dict({key: value})

    def __delitem__(self, key):
        if key == self.default_section:
            raise ValueError("Cannot remove the default section.")
        del self._sections[key]

    def popitem(self):
        for key in self.sections():
            return key, self.pop(key)
        raise KeyError

    def _check_types(self, section="", option="", value=""):
        for what, given in ("section names", section), ("option keys", option), ("option values", value):
            if not isinstance(given, str) and not (what == "option values" and self._allow_no_value and not given):
                raise TypeError(f"{what} must be strings")


class _Reader:
    """Reads the lines of one source. A value is a list of lines until the source ends."""

    def __init__(self, parser, source):
        self.parser, self.source, self.error = parser, source, ParsingError(source)
        self.sections, self.values = set(), {}
        self.section = self.key = None
        self.indent = 0

    def read(self, number, line):
        parser, text = self.parser, line.strip()
        comment = parser._inline_comment and parser._inline_comment.search(text)
        code = "" if text.startswith(parser._comment_prefixes) else text[:comment.start()].strip() if comment else text
        indent = len(line) - len(line.lstrip())
        if not code:
            if not parser._empty_lines_in_values:
                self.key = None
            elif not text and self.key and self.values[self.key] is not None:
                self.values[self.key].append("")
        elif self.key and indent > self.indent:
            if self.values[self.key] is None:
                raise MultilineContinuationError(self.source, number, line)
            self.values[self.key].append(code)
        elif header := parser.SECTCRE.match(code):
            self.begin_section(header["header"], number)
        elif self.section is None:
            raise MissingSectionHeaderError(self.source, number, line)
        else:
            self.indent = indent
            self.begin_option(code, number, line)

    def begin_section(self, name, number):
        if self.parser._strict and name in self.sections and name != self.parser.default_section:
            raise DuplicateSectionError(name, self.source, number)
        if name not in self.parser:
            self.parser.add_section(name)
        self.sections.add(name)
        self.section, self.key = name, None

    def begin_option(self, code, number, line):
        name, *value = [part.strip() for part in self.parser._delimiter.split(code, 1)]
        if not name or not value and not self.parser._allow_no_value:
            self.error.append(number, line)
            return
        self.key = self.section, self.parser.optionxform(name)
        if self.parser._strict and self.key in self.values:
            raise DuplicateOptionError(*self.key, self.source, number)
        self.values[self.key] = value or None

    def store(self):
        for (section, name), lines in self.values.items():
            value = lines and "\n".join(lines).rstrip()
            self.parser._own(section)[name] = self.parser._interpolation.before_read(self.parser, section, name, value)


class ConfigParser(RawConfigParser):
    _DEFAULT_INTERPOLATION = BasicInterpolation()

    def set(self, section, option, value=None):
        self._check_types(option=option, value=value)
        super().set(section, option, value)

    def add_section(self, section):
        self._check_types(section=section)
        super().add_section(section)


class SectionProxy(MutableMapping):
    def __init__(self, parser, name):
        self.parser, self.name = parser, name

    def __repr__(self): return f"<Section: {self.name}>"
    def __contains__(self, key): return self.parser.has_option(self.name, key)
    def __iter__(self): return iter({**self.parser._own(self.name), **self.parser.defaults()})
    def __len__(self): return len([*iter(self)])

    def __getitem__(self, key):
        if key not in self:
            raise KeyError(key)
        return self.parser.get(self.name, key)

    def __setitem__(self, key, value):
        self.parser._check_types(option=key, value=value)
        self.parser.set(self.name, key, value)

    def __delitem__(self, key):
        if not self.parser.remove_option(self.name, key):
            raise KeyError(key)

    def get(self, option, fallback=None, *, raw=False, vars=None):
        return self.parser.get(self.name, option, raw=raw, vars=vars, fallback=fallback)

    def __getattr__(self, name):
        """Provides getint, getfloat, getboolean and the parser's own converters."""
        if not name.startswith("get") or not hasattr(self.parser, name):
            raise AttributeError(f"'SectionProxy' object has no attribute {name!r}")
        return lambda option, fallback=None, **options: getattr(self.parser, name)(self.name, option, fallback=fallback, **options)
