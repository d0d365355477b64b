# The commonly used part of argparse. Unsupported keywords are rejected, so nothing is silently ignored.
import re
import sys
from textwrap import wrap

SUPPRESS = "==SUPPRESS=="
OPTIONAL, ZERO_OR_MORE, ONE_OR_MORE, REMAINDER, PARSER = "?", "*", "+", "...", "A..."

# There is no terminal. CPython uses this width in that case.
_WIDTH = 78
_ANY = sys.maxsize
_COUNTS = {None: (1, 1), "?": (0, 1), "*": (0, _ANY), "+": (1, _ANY), REMAINDER: (0, _ANY), PARSER: (1, _ANY)}


class ArgumentTypeError(Exception):
    pass


class ArgumentError(Exception):
    def __init__(self, argument, message):
        self.argument_name, self.message = argument and argument._title(), message

    def __str__(self):
        return f"argument {self.argument_name}: {self.message}" if self.argument_name else self.message


class Namespace:
    def __init__(self, **kwargs):
        self.__dict__.update(kwargs)

    def __eq__(self, other): return vars(self) == vars(other) if isinstance(other, Namespace) else NotImplemented
    def __contains__(self, key): return key in vars(self)

    def __repr__(self):
        parts = [f"{name}={value!r}" for name, value in vars(self).items() if name.isidentifier()]
        if others := {name: value for name, value in vars(self).items() if not name.isidentifier()}:
            parts.append(f"**{others}")
        return f"{type(self).__name__}({', '.join(parts)})"


class Action:
    deprecated = False

    def __init__(self, option_strings, dest, nargs=None, const=None, default=None, type=None, choices=None, required=False,
                 help=None, metavar=None, deprecated=False):
        self.option_strings, self.dest, self.nargs, self.const, self.default = option_strings, dest, nargs, const, default
        self.type, self.choices, self.required, self.help, self.metavar = type, choices, required, help, metavar
        self.deprecated = deprecated

    def __call__(self, parser, namespace, values, option_string=None):
        raise NotImplementedError(".__call__() not defined")

    def __repr__(self):
        kind = f"_{self._kind.title().replace('_', '')}Action" if type(self) is _NamedAction else type(self).__name__
        names = "option_strings dest nargs const default type choices required help metavar deprecated".split()
        return f"{kind}({', '.join([f'{name}={getattr(self, name)!r}' for name in names])})"

    def format_usage(self):
        return self.option_strings[0]

    def _counts(self):
        return _COUNTS.get(self.nargs, (self.nargs, self.nargs))

    def _title(self):
        return "/".join(self.option_strings) or self.metavar or (self._placeholder() if self.dest == SUPPRESS else self.dest)

    def _placeholder(self):
        if self.metavar is not None:
            return self.metavar
        if self.choices is not None:
            return "{" + ",".join(map(str, self.choices)) + "}"
        return self.dest.upper() if self.option_strings else self.dest

    def _shape(self):
        shapes = {None: "%s", "?": "[%s]", "*": "[%s ...]", "+": "%s [%s ...]", REMAINDER: "...", PARSER: "%s ..."}
        shape, names = shapes.get(self.nargs) or " ".join(["%s"] * self.nargs), self._placeholder()
        return shape % (names if isinstance(names, tuple) else (names,) * shape.count("%"))

    def _usage(self, is_grouped=False):
        if not self.option_strings:
            return self._shape()[1:-1] if is_grouped and self.nargs in ("?", "*") else self._shape()
        text = self.format_usage() if self.nargs == 0 else f"{self.option_strings[0]} {self._shape()}"
        return text if self.required or is_grouped else f"[{text}]"

    def _heading(self):
        if not self.option_strings:
            return self._placeholder()
        return ", ".join(self.option_strings) + ("" if self.nargs == 0 else " " + self._shape())

    def _converted(self, word):
        try:
            return word if self.type is None else self.type(word)
        except ArgumentTypeError as error:
            raise ArgumentError(self, str(error))
        except (TypeError, ValueError):
            raise ArgumentError(self, f"invalid {getattr(self.type, '__name__', repr(self.type))} value: {word!r}")

    def _chosen(self, value):
        if self.choices is not None and value not in self.choices:
            raise ArgumentError(self, f"invalid choice: {value!r} (choose from {', '.join(map(repr, self.choices))})")
        return value

    def _value_of(self, words):
        if not words and self.nargs == "?":
            value = self.const if self.option_strings else self.default
            return self._chosen(self._converted(value)) if isinstance(value, str) and value != SUPPRESS else value
        if not words and self.nargs == "*" and not self.option_strings and self.default is not None:
            return self.default
        values = [self._converted(word) for word in words]
        for value in values[:1] if self.nargs == PARSER else values:
            self._chosen(value)
        return values[0] if self.nargs in (None, "?") else values


class BooleanOptionalAction(Action):
    def __init__(self, option_strings, dest, default=None, required=False, help=None, deprecated=False):
        names = [form for name in option_strings for form in ([name, "--no-" + name[2:]] if name[:2] == "--" else [name])]
        super().__init__(names, dest, 0, default=default, required=required, help=help, deprecated=deprecated)

    def __call__(self, parser, namespace, values, option_string=None):
        setattr(namespace, self.dest, not option_string.startswith("--no-"))

    def format_usage(self):
        return " | ".join(self.option_strings)


# The actions that take no arguments: their keywords besides `default` and `help`, and their initial values.
_FLAGS = {
    "store_true": (["required"], {"const": True, "default": False}),
    "store_false": (["required"], {"const": False, "default": True}),
    "store_const": (["required", "const", "metavar"], {}),
    "append_const": (["required", "const", "metavar"], {}),
    "count": (["required"], {}),
    "help": ([], {"default": SUPPRESS}),
    "version": (["version"], {"default": SUPPRESS, "help": "show program's version number and exit"}),
}


class _NamedAction(Action):
    def __init__(self, kind, option_strings, dest, **settings):
        if kind in _FLAGS:
            allowed, preset = _FLAGS[kind]
            for name in settings.keys() - {"default", "help", "deprecated", *allowed}:
                raise TypeError(f"_{kind.title().replace('_', '')}Action.__init__() got an unexpected keyword argument {name!r}")
            self.version = settings.pop("version", None)
            settings = {"nargs": 0, **preset, **settings}
        elif kind not in ("store", "append", "extend"):
            raise ValueError(f'unknown action "{kind}"')
        elif settings.get("nargs") == 0:
            raise ValueError(f"nargs for {kind} actions must be != 0")
        elif settings.get("const") is not None and settings.get("nargs") != "?":
            raise ValueError("nargs must be '?' to supply const")
        super().__init__(option_strings, dest, **settings)
        self._kind = kind

    def __call__(self, parser, namespace, values, option_string=None):
        before, value = getattr(namespace, self.dest, None), self.const if self.nargs == 0 else values
        match self._kind:
            case "help":
                parser.print_help()
                return parser.exit()
            case "version":
                print(parser._formatter()._paragraph(self.version).strip("\n"))
                return parser.exit()
            case "count": value = (before or 0) + 1
            case "append" | "append_const": value = [*(before or ()), value]
            case "extend": value = [*(before or ()), *value]
        setattr(namespace, self.dest, value)


class _SubParsersAction(Action):
    def __init__(self, prog, parser_class, **settings):
        super().__init__([], nargs=PARSER, choices={}, **settings)
        self._prog, self._parser_class, self._commands = prog, parser_class, []

    def add_parser(self, name, *, aliases=(), help=SUPPRESS, prog=None, **kwargs):
        parser = self._parser_class(prog=prog or f"{self._prog} {name}", **kwargs)
        for word in name, *aliases:
            if self.choices.setdefault(word, parser) is not parser:
                raise ArgumentError(self, f"conflicting subparser: {word}")
        if help != SUPPRESS:
            self._commands.append(Action([], f"{name} ({', '.join(aliases)})" if aliases else name, help=help))
        return parser

    def __call__(self, parser, namespace, values, option_string=None):
        """Returns the arguments that the subcommand does not recognize."""
        if self.dest != SUPPRESS:
            setattr(namespace, self.dest, values[0])
        found, unknown = self.choices[values[0]].parse_known_args(values[1:])
        for name, value in vars(found).items():
            setattr(namespace, name, value)
        return unknown


class HelpFormatter:
    _keeps_paragraphs = _keeps_help = _shows_defaults = False

    def __init__(self, prog, *, max_help_position=24, width=None):
        self._prog, self._width = prog, width or _WIDTH
        self._last_column = min(max_help_position, max(self._width - 20, 4))

    def __init_subclass__(cls):
        if any(callable(value) and name[:2] != "__" for name, value in vars(cls).items()):
            raise TypeError("the methods of a HelpFormatter cannot be replaced in Iridium; override format_help() of the parser")

    def _paragraph(self, text, indent=""):
        if not text or text == SUPPRESS:
            return ""
        if "%(prog)" in text:
            text %= {"prog": self._prog}
        lines = text.splitlines() if self._keeps_paragraphs else wrap(" ".join(text.split()), self._width - 2 * len(indent))
        return "".join([f"{indent}{line}\n" for line in lines]) + "\n"

    def _usage(self, options, positionals):
        start = f"usage: {self._prog}"
        if len(line := " ".join([start, *options, *positionals])) <= self._width:
            return line
        if len(start) <= 0.75 * self._width:
            indent = len(start) + 1
            lines = self._fill(options, indent) + self._fill(positionals, indent)
            if len(lines[0]) <= self._width:
                return start + "\n".join(lines)[len(start):]
        elif len(lines := self._fill(options + positionals, 7)) > 1:
            lines = self._fill(options, 7) + self._fill(positionals, 7)
        return "\n".join([start, *lines])

    def _fill(self, parts, indent):
        lines = []
        for part in parts:
            if lines and len(lines[-1]) + 1 + len(part) <= self._width:
                lines[-1] += " " + part
            else:
                lines.append(" " * indent + part)
        return lines

    def _sections(self, groups):
        rows = {group: [("  " if one is action else "    ", one) for action in group._group_actions if action.help != SUPPRESS
                        for one in [action, *getattr(action, "_commands", ())]] for group in groups}
        widest = max([len(indent + action._heading()) for group in groups for indent, action in rows[group]], default=0)
        column = min(widest + 2, self._last_column)
        for group in groups:
            if body := self._paragraph(group.description, "  ") + "".join([self._row(*row, column) for row in rows[group]]):
                yield f"{group.title}:\n{body}" if group.title else body

    def _row(self, indent, action, column):
        heading, text = indent + action._heading(), action.help
        if not text or text.isspace():
            return heading + "\n"
        may_lack = action.option_strings or action.nargs in ("?", "*")
        if self._shows_defaults and may_lack and action.default != SUPPRESS and "%(default)" not in text:
            text += " (default: %(default)s)"
        values = {name: getattr(value, "__name__", value) for name, value in vars(action).items()}
        text %= {**values, "prog": self._prog, "choices": action.choices and ", ".join(map(str, action.choices))}
        lines = text.splitlines() if self._keeps_help else wrap(" ".join(text.split()), max(self._width - column, 11))
        text = "".join([" " * column + line + "\n" for line in lines])
        return heading + (text[len(heading):] if len(heading) + 2 <= column else "\n" + text)


class RawDescriptionHelpFormatter(HelpFormatter):
    _keeps_paragraphs = True


class RawTextHelpFormatter(RawDescriptionHelpFormatter):
    _keeps_help = True


class ArgumentDefaultsHelpFormatter(HelpFormatter):
    _shows_defaults = True


class _ArgumentGroup:
    def __init__(self, parser, title, description):
        self._parser, self.title, self.description, self._group_actions = parser, title, description, []
        self.set_defaults, self.get_default = parser.set_defaults, parser.get_default

    def add_argument(self, *names, **settings):
        return self._parser._add_action(self._parser._make_action(*names, **settings), self)

    def add_mutually_exclusive_group(self, *, required=False):
        return _MutuallyExclusiveGroup(self._parser, self, required)


class _MutuallyExclusiveGroup:
    def __init__(self, parser, owner, required):
        self._owner, self.required, self._group_actions = owner, required, []
        parser._exclusive_groups.append(self)

    def add_argument(self, *names, **settings):
        action = self._owner.add_argument(*names, **settings)
        if action.required:
            raise ValueError("mutually exclusive arguments must be optional")
        self._group_actions.append(action)
        return action


class ArgumentParser:
    def __init__(self, prog=None, usage=None, description=None, epilog=None, parents=(), formatter_class=HelpFormatter, *,
                 argument_default=None, conflict_handler="error", add_help=True, allow_abbrev=True, exit_on_error=True):
        self.prog = "".join(sys.argv[:1]).rpartition("/")[2] if prog is None else prog
        self.usage, self.description, self.epilog, self.formatter_class = usage, description, epilog, formatter_class
        self.argument_default, self.allow_abbrev, self.exit_on_error = argument_default, allow_abbrev, exit_on_error
        if conflict_handler not in ("error", "resolve"):
            raise ValueError(f"invalid conflict_resolution value: {conflict_handler!r}")
        self.conflict_handler, self.add_help = conflict_handler, add_help
        self._actions, self._action_groups, self._exclusive_groups, self._by_option, self._defaults = [], [], [], {}, {}
        self._positionals, self._optionals = self.add_argument_group("positional arguments"), self.add_argument_group("options")
        if add_help:
            self.add_argument("-h", "--help", action="help", default=SUPPRESS, help="show this help message and exit")
        for parent in parents:
            self._inherit(parent)

    def add_argument(self, *names, **settings):
        action = self._make_action(*names, **settings)
        return self._add_action(action, self._optionals if action.option_strings else self._positionals)

    def add_argument_group(self, title=None, description=None):
        self._action_groups.append(_ArgumentGroup(self, title, description))
        return self._action_groups[-1]

    def add_mutually_exclusive_group(self, *, required=False):
        return _MutuallyExclusiveGroup(self, self, required)

    def add_subparsers(self, *, title=None, description=None, prog=None, parser_class=None, dest=SUPPRESS, **settings):
        if any(action.nargs == PARSER for action in self._actions):
            raise ArgumentError(None, "cannot have multiple subparser arguments")
        if prog is None:
            prog = self.usage % {"prog": self.prog} if self.usage else " ".join([self.prog, *self._usage_parts()[1]])
        group = self.add_argument_group(title or "subcommands", description) if title or description else self._positionals
        return self._add_action(_SubParsersAction(prog, parser_class or type(self), dest=dest, **settings), group)

    def set_defaults(self, **kwargs):
        self._defaults.update(kwargs)
        for action in self._actions:
            action.default = kwargs.get(action.dest, action.default)

    def get_default(self, dest):
        found = [action.default for action in self._actions if action.dest == dest and action.default is not None]
        return found[0] if found else self._defaults.get(dest)

    def parse_args(self, args=None, namespace=None):
        namespace, unknown = self.parse_known_args(args, namespace)
        if unknown:
            self._reject(ArgumentError(None, f"unrecognized arguments: {' '.join(unknown)}"))
        return namespace

    def parse_known_args(self, args=None, namespace=None):
        namespace = Namespace() if namespace is None else namespace
        for name, value in [(action.dest, action.default) for action in self._actions] + list(self._defaults.items()):
            if name != SUPPRESS and value is not SUPPRESS and not hasattr(namespace, name):
                setattr(namespace, name, value)
        try:
            return namespace, _Reading(self, list(sys.argv[1:] if args is None else args), namespace).read()
        except ArgumentError as error:
            self._reject(error)

    def format_usage(self):
        if self.usage is None:
            return self._formatter()._usage(*self._usage_parts()) + "\n"
        return "" if self.usage == SUPPRESS else "usage: " + self.usage.rstrip("\n") % {"prog": self.prog} + "\n"

    def format_help(self):
        formatter = self._formatter()
        parts = [self.format_usage(), formatter._paragraph(self.description), *formatter._sections(self._action_groups),
                 formatter._paragraph(self.epilog)]
        return re.sub("\n{3,}", "\n\n", "\n".join(parts)).strip("\n") + "\n"

    def print_usage(self, file=None): print(self.format_usage(), end="", file=file)
    def print_help(self, file=None): print(self.format_help(), end="", file=file)

    def exit(self, status=0, message=None):
        if message:
            sys.stderr.write(message)
        sys.exit(status)

    def error(self, message):
        self.print_usage(sys.stderr)
        self.exit(2, f"{self.prog}: error: {message}\n")

    def _reject(self, error):
        if not self.exit_on_error:
            raise error
        self.error(str(error))

    def _inherit(self, parent):
        owners = {}
        for group in parent._action_groups:
            same = [own for own in self._action_groups if own.title == group.title]
            owner = same[0] if same else self.add_argument_group(group.title, group.description)
            owners.update(dict.fromkeys(group._group_actions, owner))
        for action in parent._actions:
            self._add_action(action, owners[action])
        self._exclusive_groups += parent._exclusive_groups
        self._defaults.update(parent._defaults)

    def _make_action(self, *names, action=None, dest=None, **settings):
        nargs = settings.get("nargs")
        if not names or len(names) == 1 and names[0][:1] != "-":
            if names and dest:
                raise ValueError("dest supplied twice for positional argument")
            if "required" in settings:
                raise TypeError("'required' is an invalid argument for positionals")
            settings["required"] = nargs != "?" and (nargs != "*" or "default" not in settings)
            dest, names = dest or names[0], ()
        for name in names:
            if name[:1] != "-":
                raise ValueError(f"invalid option string {name!r}: must start with a character '-'")
        dest = dest or ([name for name in names if name[:2] == "--"] or names)[0].lstrip("-").replace("-", "_")
        if dest in self._defaults or self.argument_default is not None:
            settings.setdefault("default", self._defaults.get(dest, self.argument_default))
        if nargs not in _COUNTS and not isinstance(nargs, int):
            raise ValueError("invalid nargs value")
        if not callable(settings.get("type") or str):
            raise ValueError(f"{settings['type']!r} is not callable")
        settings.update(option_strings=list(names), dest=dest)
        return action(**settings) if callable(action) else _NamedAction(action or "store", **settings)

    def _add_action(self, action, group):
        taken = [name for name in action.option_strings if name in self._by_option]
        if taken and self.conflict_handler == "error":
            raise ArgumentError(action, f"conflicting option string{'s' if taken[1:] else ''}: {', '.join(taken)}")
        for name in taken:
            older = self._by_option[name]
            older.option_strings.remove(name)
            if not older.option_strings:
                for actions in self._actions, *[one._group_actions for one in self._action_groups]:
                    actions[:] = [one for one in actions if one is not older]
        self._by_option.update(dict.fromkeys(action.option_strings, action))
        self._actions.append(action)
        group._group_actions.append(action)
        return action

    def _formatter(self):
        return self.formatter_class(prog=self.prog)

    def _usage_parts(self):
        """Returns the usage parts of the options and of the positionals."""
        shown = sorted([action for action in self._actions if action.help != SUPPRESS], key=lambda one: not one.option_strings)
        parts = [action._usage() for action in shown]
        for group in self._exclusive_groups:
            places = [shown.index(action) for action in group._group_actions if action in shown]
            if places and places == list(range(places[0], places[-1] + 1)):
                opening, closing = "[]" if not group.required else "()" if places[1:] else ("", "")
                for place in places:
                    parts[place] = shown[place]._usage(is_grouped=True) + (closing if place == places[-1] else " |")
                parts[places[0]] = opening + parts[places[0]]
        options = sum([bool(action.option_strings) for action in shown])
        return parts[:options], parts[options:]


def _is_negative(word):
    return re.fullmatch(r"-(\d*\.)?\d+", word)


class _Reading:
    """Parses one command line. Options take the arguments after them, and positionals share each remaining run."""

    def __init__(self, parser, words, namespace):
        self.parser, self.words, self.namespace = parser, words, namespace
        # The first `--` is not an argument. It only ends the options.
        self.dashes = words.index("--") if "--" in words else _ANY
        if "--" in words:
            words.remove("--")
        self.options = {place: found for place, word in enumerate(words[:self.dashes]) if (found := self._option(word))}
        self.waiting = [action for action in parser._actions if not action.option_strings]
        self.place, self.seen, self.given, self.unknown = 0, set(), set(), []

    def read(self):
        """Returns the unconsumed arguments."""
        is_behind_option = True
        while self.place < len(self.words):
            if is_behind_option := self.place in self.options:
                self._read_option(*self.options[self.place])
            else:
                waiting = len(self.waiting)
                self._read_positionals()
                self.unknown += self._take_with_dashes(self._plain_words(), at_start=len(self.waiting) == waiting)
        waiting = len(self.waiting)
        self._read_positionals()
        # A trailing `--` belongs to the adjacent positional.
        if self.dashes == len(self.words) and is_behind_option and len(self.waiting) == waiting:
            self.unknown.append("--")
        self._check_missing()
        return self.unknown

    def _option(self, word):
        """Returns the option's full name, whether `=` follows, and the attached value, or None if it is not an option."""
        known = self.parser._by_option
        if word in known:
            return word, False, None
        if word[:1] != "-" or word == "-":
            return None
        name, sign, value = word.partition("=")
        if name in known:
            return name, True, value
        if word[1] == "-":
            found = [(one, True, value if sign else None) for one in known if self.parser.allow_abbrev and one.startswith(name)]
        else:
            found = [(one, False, word[2:] if one == word[:2] else None)
                     for one in known if one == word[:2] or one.startswith(word)]
        if found[1:]:
            raise ArgumentError(None, f"ambiguous option: {word} could match {', '.join([one[0] for one in found])}")
        if found:
            return found[0]
        return None if " " in word or _is_negative(word) and not any(map(_is_negative, known)) else (word, False, None)

    def _plain_words(self):
        end = self.place
        while end < len(self.words) and end not in self.options:
            end += 1
        return end - self.place

    def _take(self, count):
        self.place += count
        return self.words[self.place - count:self.place]

    def _take_rest(self, with_first_dashes):
        return self._take_with_dashes(len(self.words) - self.place, with_first_dashes)

    def _take_with_dashes(self, count, at_start):
        """Arguments that are passed through keep any `--` among them."""
        dashes, words = self.dashes - self.place, self._take(count)
        if 0 < dashes <= count or dashes == 0 and at_start:
            words.insert(dashes, "--")
        return words

    def _read_option(self, name, has_sign, joined):
        self.place += 1
        known, found = self.parser._by_option, []
        # Combined short options, as in -vvn3.
        while joined is not None and name in known and known[name].nargs == 0:
            if has_sign or joined[0] == "-":
                raise ArgumentError(known[name], f"ignored explicit argument {joined!r}")
            found.append((name, []))
            name, has_sign, joined = "-" + joined[0], joined[1:2] == "=", joined[1:] or None
            if has_sign and name in known:
                joined = joined[1:]
        if name in known:
            found.append((name, self._words_for(known[name], joined)))
        else:
            self.unknown.append(name + (joined or ""))
        for name, words in found:
            self._apply(known[name], words, name)

    def _words_for(self, action, joined):
        least, most = action._counts()
        if joined is not None:
            words = [joined]
        elif action.nargs == REMAINDER:
            words = self._take_rest(with_first_dashes=True)
        else:
            words = self._take(min(most, self._plain_words(), self.dashes - self.place))
        if len(words) < least:
            count = {None: "one", "+": "at least one"}.get(action.nargs, least)
            raise ArgumentError(action, f"expected {count} argument{'s' if least > 1 else ''}")
        return words

    def _read_positionals(self):
        # Serve as many positionals as can get their minimum. Spare arguments go to the first one that accepts them.
        spare, served = self._plain_words(), []
        while self.waiting and self.waiting[0]._counts()[0] <= spare:
            served.append(self.waiting.pop(0))
            spare -= served[-1]._counts()[0]
        for action in served:
            least, most = action._counts()
            more = min(spare, most - least)
            spare -= more
            takes_rest = action.nargs in (REMAINDER, PARSER) and action is served[-1]
            is_alone = action.nargs == REMAINDER and len(served) == 1
            self._apply(action, self._take_rest(is_alone) if takes_rest else self._take(least + more))

    def _apply(self, action, words, name=None):
        value = action._value_of(words)
        self.seen.add(action)
        if name or words:
            self.given.add(action)
            for group in self.parser._exclusive_groups:
                for other in group._group_actions if action in group._group_actions else ():
                    if other is not action and other in self.given:
                        raise ArgumentError(action, f"not allowed with argument {other._title()}")
        if action.deprecated and (name or words):
            what = f"option '{name}'" if name else f"argument '{action.dest}'"
            sys.stderr.write(f"{self.parser.prog}: warning: {what} is deprecated\n")
        if value is not SUPPRESS:
            unknown = action(self.parser, self.namespace, value, name)
            if isinstance(action, _SubParsersAction):
                self.unknown += unknown

    def _check_missing(self):
        missing = []
        for action in self.parser._actions:
            if action in self.seen:
                continue
            if action.required:
                missing.append(action._title())
            elif isinstance(action.default, str) and getattr(self.namespace, action.dest, None) is action.default:
                setattr(self.namespace, action.dest, action._converted(action.default))
        if missing:
            raise ArgumentError(None, f"the following arguments are required: {', '.join(missing)}")
        for group in self.parser._exclusive_groups:
            if group.required and self.given.isdisjoint(group._group_actions):
                names = [action._title() for action in group._group_actions if action.help != SUPPRESS]
                raise ArgumentError(None, f"one of the arguments {' '.join(names)} is required")
