# Turns a syntax tree back into source code. compile() uses it too, so it must accept trees that no source produces.
from _syntax import BINARY, BOOLEAN, COMPARISON, UNARY

_SIGNS = {name: sign for table in (BINARY, BOOLEAN, COMPARISON, UNARY) for sign, name in table.items()}
# How tightly each kind of expression binds.
_NAMED, _TUPLE, _YIELD, _TEST, _OR, _AND, _NOT, _COMPARE, _OPERAND = range(9)
_FACTOR, _POWER, _AWAIT, _ATOM = range(14, 18)
_LEVELS = {"or": _OR, "and": _AND, "|": 8, "^": 9, "&": 10, "<<": 11, ">>": 11, "+": 12, "-": 12, "**": _POWER,
           **dict.fromkeys(("*", "/", "//", "%", "@"), 13)}


def _kind(node):
    for base in type(node).__mro__:
        if base.__module__ == "ast":
            return base.__name__
    raise TypeError(f"expected AST, got {type(node).__name__!r}")


def _all(nodes, level=_TEST):
    return ", ".join([_text(node, level) for node in nodes])


def _text(node, level=_TEST):
    """Returns an expression, in parentheses if it binds less tightly than its place requires."""
    own, text = _expression(node)
    return f"({text})" if own < level else text


def _optional(prefix, node, level=_TEST):
    return "" if node is None else prefix + _text(node, level)


def _constant(value):
    if isinstance(value, (tuple, frozenset)):
        text = f"({', '.join(map(_constant, value))}{',' * (len(value) == 1)})"
        return text if isinstance(value, tuple) else f"{{*{text}}}"
    if isinstance(value, (float, complex)):
        return repr(value).replace("inf", "1e309").replace("nan", "(1e309-1e309)")
    if value is not None and value is not ... and not isinstance(value, (int, str, bytes)):
        raise TypeError(f"got an invalid type in Constant: {type(value).__name__}")
    return "..." if value is ... else repr(value)


def _formatted(part, quote):
    if _kind(part) == "JoinedStr":
        return "".join([_formatted(inner, quote) for inner in part.values])
    if _kind(part) == "Constant":
        text = "".join([repr(letter)[1:-1] for letter in part.value])
        return text.replace(quote, "\\" + quote).replace("{", "{{").replace("}", "}}")
    value = _text(part.value, _OR)
    conversion = "" if part.conversion == -1 else "!" + chr(part.conversion)
    specification = "" if part.format_spec is None else ":" + _formatted(part.format_spec, quote)
    return f"{{{' ' * value.startswith('{')}{value}{conversion}{specification}}}"


def _clauses(node):
    return "".join([f" {'async ' * bool(clause.is_async)}for {_text(clause.target, _TUPLE)} in {_text(clause.iter, _OR)}"
                    + "".join([f" if {_text(test, _OR)}" for test in clause.ifs]) for clause in node.generators])


def _parameters(node):
    positional = node.posonlyargs + node.args
    defaults = [None] * (len(positional) - len(node.defaults)) + node.defaults
    parts = [_text(one) + _optional("=", default) for one, default in zip(positional, defaults)]
    if node.posonlyargs:
        parts.insert(len(node.posonlyargs), "/")
    if node.vararg or node.kwonlyargs:
        parts.append("*" + _optional("", node.vararg))
    parts += [_text(one) + _optional("=", default) for one, default in zip(node.kwonlyargs, node.kw_defaults)]
    return ", ".join(parts + (["**" + _text(node.kwarg)] if node.kwarg else []))


def _expression(node):
    match _kind(node):
        case "Name": return _ATOM, node.id
        case "Constant": return (_FACTOR if (text := _constant(node.value))[0] == "-" else _ATOM), text
        case "BinOp":
            level = _LEVELS[sign := _SIGNS[_kind(node.op)]]
            return level, f"{_text(node.left, level + (sign == '**'))} {sign} {_text(node.right, level + (sign != '**'))}"
        case "BoolOp":
            level = _LEVELS[sign := _SIGNS[_kind(node.op)]]
            return level, f" {sign} ".join([_text(value, level + 1) for value in node.values])
        case "UnaryOp" if _kind(node.op) == "Not": return _NOT, f"not {_text(node.operand, _NOT)}"
        case "UnaryOp": return _FACTOR, _SIGNS[_kind(node.op)] + _text(node.operand, _FACTOR)
        case "Compare":
            steps = [f" {_SIGNS[_kind(sign)]} {_text(right, _OPERAND)}" for sign, right in zip(node.ops, node.comparators)]
            return _COMPARE, _text(node.left, _OPERAND) + "".join(steps)
        case "Call": return _ATOM, f"{_text(node.func, _ATOM)}({_all([*node.args, *node.keywords])})"
        case "keyword": return _ATOM, ("**" if node.arg is None else node.arg + "=") + _text(node.value)
        case "Attribute": return _ATOM, f"{(owner := _text(node.value, _ATOM))}{' ' * owner.isdigit()}.{node.attr}"
        case "Subscript": return _ATOM, f"{_text(node.value, _ATOM)}[{_text(node.slice, _TUPLE)}]"
        case "Slice": return _ATOM, f"{_optional('', node.lower)}:{_optional('', node.upper)}{_optional(':', node.step)}"
        case "Starred": return _ATOM, "*" + _text(node.value, _OPERAND)
        case "Tuple": return (_TUPLE, _all(node.elts) + "," * (len(node.elts) == 1)) if node.elts else (_ATOM, "()")
        case "List": return _ATOM, f"[{_all(node.elts)}]"
        case "Set": return _ATOM, f"{{{_all(node.elts) or '*()'}}}"
        case "Dict":
            items = [f"**{_text(value, _OPERAND)}" if key is None else f"{_text(key)}: {_text(value)}"
                     for key, value in zip(node.keys, node.values)]
            return _ATOM, f"{{{', '.join(items)}}}"
        case "ListComp": return _ATOM, f"[{_text(node.elt)}{_clauses(node)}]"
        case "SetComp": return _ATOM, f"{{{_text(node.elt)}{_clauses(node)}}}"
        case "GeneratorExp": return _ATOM, f"({_text(node.elt)}{_clauses(node)})"
        case "DictComp": return _ATOM, f"{{{_text(node.key)}: {_text(node.value)}{_clauses(node)}}}"
        case "IfExp": return _TEST, f"{_text(node.body, _OR)} if {_text(node.test, _OR)} else {_text(node.orelse)}"
        case "Lambda": return _TEST, f"{('lambda ' + _parameters(node.args)).rstrip()}: {_text(node.body)}"
        case "NamedExpr": return _NAMED, f"{_text(node.target)} := {_text(node.value, _ATOM)}"
        case "Await": return _AWAIT, f"await {_text(node.value, _ATOM)}"
        case "Yield": return _YIELD, "yield" + _optional(" ", node.value, _ATOM)
        case "YieldFrom": return _YIELD, f"yield from {_text(node.value, _ATOM)}"
        case "JoinedStr" | "FormattedValue":
            quote = '"' if "'" in (text := _formatted(node, "'")) and '"' not in text else "'"
            return _ATOM, f"f{quote}{_formatted(node, quote)}{quote}"
        case "arguments": return _ATOM, _parameters(node)
        case "arg": return _ATOM, node.arg + _optional(": ", node.annotation)
        case "alias": return _ATOM, node.name + (f" as {node.asname}" if node.asname else "")
        case "withitem": return _ATOM, _text(node.context_expr) + _optional(" as ", node.optional_vars)
        case "TypeVar": return _ATOM, node.name + _optional(": ", node.bound) + _optional(" = ", node.default_value)
        case "TypeVarTuple": return _ATOM, f"*{node.name}{_optional(' = ', node.default_value)}"
        case "ParamSpec": return _ATOM, f"**{node.name}{_optional(' = ', node.default_value)}"
    return _pattern(node)


def _pattern(node):
    match _kind(node):
        case "MatchValue": return _ATOM, _text(node.value)
        case "MatchSingleton": return _ATOM, repr(node.value)
        case "MatchSequence": return _ATOM, f"[{_all(node.patterns)}]"
        case "MatchStar": return _ATOM, "*" + (node.name or "_")
        case "MatchAs" if node.pattern is None: return _ATOM, node.name or "_"
        case "MatchAs": return _TEST, f"{_text(node.pattern, _OPERAND)} as {node.name}"
        case "MatchOr": return _OPERAND, " | ".join([_text(one, _OPERAND + 1) for one in node.patterns])
        case "MatchMapping":
            items = [f"{_text(key)}: {_text(value)}" for key, value in zip(node.keys, node.patterns)]
            return _ATOM, f"{{{', '.join(items + ([f'**{node.rest}'] if node.rest else []))}}}"
        case "MatchClass":
            named = [f"{name}={_text(value)}" for name, value in zip(node.kwd_attrs, node.kwd_patterns)]
            return _ATOM, f"{_text(node.cls, _ATOM)}({', '.join([*map(_text, node.patterns), *named])})"
    raise TypeError(f"expected some sort of expr, but got {node!r}")


def _body(statements, has_docstring=False):
    lines = []
    for statement in statements:
        value = getattr(getattr(statement, "value", None), "value", None)
        if has_docstring and not lines and _kind(statement) == "Expr" and _kind(statement.value) == "Constant" and isinstance(value, str):
            text = "".join([letter if letter in "\n\t" else repr(letter)[1:-1] for letter in value])
            lines.append(repr(value) if '"""' in text or text.endswith('"') else f'"""{text}"""')
        else:
            lines += _statement(statement)
    return lines


def _block(header, statements, has_docstring=False):
    return [header + ":", *[line and "    " + line for line in _body(statements, has_docstring)]]


def _otherwise(node):
    return _block("else", node.orelse) if node.orelse else []


def _definition(node, keyword, rest):
    variables = f"[{_all(node.type_params)}]" if node.type_params else ""
    return ["", *["@" + _text(one) for one in node.decorator_list], *_block(f"{keyword} {node.name}{variables}{rest}", node.body, True)]


def _statement(node):
    kind = _kind(node)
    prefix = "async " * kind.startswith("Async")
    match kind.removeprefix("Async"):
        case "Expr": return [_text(node.value, _YIELD)]
        case "Assign": return ["".join([_text(target, _TUPLE) + " = " for target in node.targets]) + _text(node.value)]
        case "AugAssign": return [f"{_text(node.target)} {_SIGNS[_kind(node.op)]}= {_text(node.value)}"]
        case "AnnAssign":
            target = _text(node.target, _ATOM + (not node.simple and _kind(node.target) == "Name"))
            return [f"{target}: {_text(node.annotation)}{_optional(' = ', node.value)}"]
        case "Return": return ["return" + _optional(" ", node.value)]
        case "Pass" | "Break" | "Continue": return [kind.lower()]
        case "Delete": return ["del " + _all(node.targets)]
        case "Raise": return ["raise" + _optional(" ", node.exc) + _optional(" from ", node.cause)]
        case "Assert": return [f"assert {_text(node.test)}{_optional(', ', node.msg)}"]
        case "Global" | "Nonlocal": return [f"{kind.lower()} {', '.join(node.names)}"]
        case "Import": return ["import " + _all(node.names)]
        case "ImportFrom": return [f"from {'.' * (node.level or 0)}{node.module or ''} import {_all(node.names)}"]
        case "TypeAlias": return [f"type {_text(node.name)}{f'[{_all(node.type_params)}]' * bool(node.type_params)} = {_text(node.value)}"]
        case "FunctionDef": return _definition(node, prefix + "def", f"({_parameters(node.args)}){_optional(' -> ', node.returns)}")
        case "ClassDef": return _definition(node, "class", f"({bases})" if (bases := _all(node.bases + node.keywords)) else "")
        case "For": return _block(f"{prefix}for {_text(node.target, _TUPLE)} in {_text(node.iter)}", node.body) + _otherwise(node)
        case "While": return _block("while " + _text(node.test), node.body) + _otherwise(node)
        case "With": return _block(f"{prefix}with {_all(node.items)}", node.body)
        case "Match": return _block("match " + _text(node.subject), node.cases)
        case "match_case": return _block(f"case {_text(node.pattern)}{_optional(' if ', node.guard)}", node.body)
        case "If":
            lines = _block("if " + _text(node.test), node.body)
            while len(node.orelse) == 1 and _kind(node.orelse[0]) == "If":
                node = node.orelse[0]
                lines += _block("elif " + _text(node.test), node.body)
            return lines + _otherwise(node)
        case "Try" | "TryStar":
            lines = _block("try", node.body)
            for handler in node.handlers:
                header = f"except{'*' * (kind == 'TryStar')}{_optional(' ', handler.type)}"
                lines += _block(header + (f" as {handler.name}" if handler.name else ""), handler.body)
            return lines + _otherwise(node) + (_block("finally", node.finalbody) if node.finalbody else [])
        case "Module" | "Interactive": return _body(node.body, True)
        case "Expression": return [_text(node.body)]
    return [_text(node)]


def unparse(ast_obj):
    return "\n".join(_body(ast_obj) if isinstance(ast_obj, list) else _statement(ast_obj)).removeprefix("\n")
