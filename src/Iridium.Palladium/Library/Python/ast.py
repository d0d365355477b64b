# Syntax trees. The classes are defined by the grammar in _syntax.py.
import _syntax
from _unparse import unparse

(
    AST, Add, And, AnnAssign, Assert, Assign, AsyncFor, AsyncFunctionDef, AsyncWith, Attribute, AugAssign, Await, BinOp,
    BitAnd, BitOr, BitXor, BoolOp, Break, Call, ClassDef, Compare, Constant, Continue, Del, Delete, Dict, DictComp, Div, Eq,
    ExceptHandler, Expr, Expression, FloorDiv, For, FormattedValue, FunctionDef, FunctionType, GeneratorExp, Global, Gt, GtE,
    If, IfExp, Import, ImportFrom, In, Interactive, Invert, Is, IsNot, JoinedStr, LShift, Lambda, List, ListComp, Load, Lt,
    LtE, MatMult, Match, MatchAs, MatchClass, MatchMapping, MatchOr, MatchSequence, MatchSingleton, MatchStar, MatchValue,
    Mod, Module, Mult, Name, NamedExpr, Nonlocal, Not, NotEq, NotIn, Or, ParamSpec, Pass, Pow, RShift, Raise, Return, Set,
    SetComp, Slice, Starred, Store, Sub, Subscript, Try, TryStar, Tuple, TypeAlias, TypeIgnore, TypeVar, TypeVarTuple, UAdd,
    USub, UnaryOp, While, With, Yield, YieldFrom, alias, arg, arguments, boolop, cmpop, comprehension, excepthandler, expr,
    expr_context, keyword, match_case, mod, operator, pattern, stmt, type_ignore, type_param, unaryop, withitem
) = [_syntax.classes[name] for name in sorted(_syntax.classes)]

PyCF_ONLY_AST, PyCF_TYPE_COMMENTS, PyCF_ALLOW_TOP_LEVEL_AWAIT, PyCF_OPTIMIZED_AST = 0x400, 0x1000, 0x2000, 0x8400

Constant.n = Constant.s = property(lambda self: self.value, lambda self, value: setattr(self, "value", value))


class _OldConstant(type):
    """Before Python 3.8, each type of constant had its own class."""

    def __instancecheck__(cls, node):
        return isinstance(node, Constant) and type(node.value) in cls._types

    def __call__(cls, *args, **kwargs):
        value = args[0] if args else kwargs.pop(cls._fields[0]) if cls._fields else ...
        return Constant(value, **kwargs)


Num, Str, Bytes, NameConstant, Ellipsis = [
    _OldConstant(name, (Constant,), {"__module__": "ast", "_fields": fields, "_types": types}) for name, fields, types in (
        ("Num", ("n",), (int, float, complex)), ("Str", ("s",), (str,)), ("Bytes", ("s",), (bytes,)),
        ("NameConstant", ("value",), (bool, type(None))), ("Ellipsis", (), (type(...),)))]


class slice(AST):
    pass


class Index(slice):
    def __new__(cls, value, **kwargs): return value


class ExtSlice(slice):
    def __new__(cls, dims=(), **kwargs): return Tuple(list(dims), Load(), **kwargs)


def parse(source, filename="<unknown>", mode="exec", *, type_comments=False, feature_version=None, optimize=-1):
    if isinstance(source, AST):
        return source
    if not isinstance(source, (str, bytes, bytearray)):
        raise TypeError("compile() arg 1 must be a string, bytes or AST object")
    if mode not in ("exec", "eval", "single"):
        raise ValueError("compile() mode must be 'exec', 'eval', 'single' or 'func_type'")
    return _syntax.parse(source if isinstance(source, str) else source.decode(), str(filename), mode)


def _source_of(tree, mode):
    """Returns the source that compile() compiles for a tree."""
    expected = {"exec": Module, "eval": Expression, "single": Interactive}[mode]
    if not isinstance(tree, expected):
        raise TypeError(f"expected {expected.__name__} node, got {type(tree).__name__}")
    return unparse(tree)


def literal_eval(node_or_string):
    """Works on the parser's entries, so that a program that only reads literals does not need the classes."""
    if not isinstance(node_or_string, str) and not hasattr(node_or_string, "_fields"):
        raise ValueError(f"malformed node or string: {node_or_string!r}")
    source = node_or_string.lstrip(" \t") if isinstance(node_or_string, str) else unparse(node_or_string)
    entries = _syntax.read(source, "<unknown>", "eval")
    return _literal(entries, entries[1][2])


def _number(entries, node, may_have_sign):
    kind, place, *fields = entry = entries[node[0]]
    if may_have_sign and kind == "UnaryOp" and fields[0] in "+-":
        number = _number(entries, fields[1], False)
        return number if fields[0] == "+" else -number
    if kind == "Constant" and type(fields[0]) in (int, float, complex):
        return fields[0]
    raise ValueError(f"malformed node or string on line {place[0]}: <ast.{kind} object at {id(entry):#x}>")


def _literal(entries, node):
    if node is None:                           # the key of `**` in a dict
        raise ValueError("malformed node or string: None")
    kind, _, *fields = entries[node[0]]
    if kind == "Constant":
        return fields[0]
    if kind in ("Tuple", "List", "Set"):
        items = [_literal(entries, item) for item in fields[0]]
        return items if kind == "List" else tuple(items) if kind == "Tuple" else set(items)
    if kind == "Dict":
        return {_literal(entries, key): _literal(entries, value) for key, value in zip(*fields)}
    if kind == "Call" and entries[fields[0][0]][::2] == ["Name", "set"] and not fields[1] + fields[2]:
        return set()
    if kind == "BinOp" and fields[1] in "+-":
        real, imaginary = _number(entries, fields[0], True), _number(entries, fields[2], False)
        if type(real) is not complex and type(imaginary) is complex:
            return real + imaginary if fields[1] == "+" else real - imaginary
    return _number(entries, node, True)


def iter_fields(node):
    for name in node._fields:
        if hasattr(node, name):
            yield name, getattr(node, name)


def iter_child_nodes(node):
    for _, field in iter_fields(node):
        for child in field if isinstance(field, list) else (field,):
            if isinstance(child, AST):
                yield child


def walk(node):
    level = [node]
    while level:
        below = []
        for one in level:
            below += iter_child_nodes(one)
            yield one
        level = below


def dump(node, annotate_fields=True, include_attributes=False, *, indent=None, show_empty=False):
    if not isinstance(node, AST):
        raise TypeError(f"expected AST, got {type(node).__name__!r}")
    step = " " * indent if isinstance(indent, int) else indent

    def shown(value, depth):
        """Returns the text, and whether it has no parts."""
        start = "" if step is None else "\n" + step * depth
        separator = ", " if step is None else "," + start
        if isinstance(value, list) and value:
            return f"[{start}{separator.join([shown(item, depth + 1)[0] for item in value])}]", False
        if not isinstance(value, AST):
            return repr(value), True
        parts, is_flat, is_named = [], True, annotate_fields
        for name in value._fields + (value._attributes if include_attributes else ()):
            field = getattr(value, name, None)
            is_absent = field is None and (not hasattr(value, name) or hasattr(type(value), name))
            if is_absent or field == [] and not show_empty:
                is_named = True
                continue
            text, is_leaf = shown(field, depth + 1)
            is_flat = is_flat and is_leaf
            parts.append(f"{name}={text}" if is_named or name in value._attributes else text)
        if is_flat and len(parts) <= 3:
            return f"{type(value).__name__}({', '.join(parts)})", not parts
        return f"{type(value).__name__}({start}{separator.join(parts)})", False

    return shown(node, 1)[0]


def copy_location(new_node, old_node):
    for name in old_node._attributes:
        if name in new_node._attributes and hasattr(old_node, name):
            setattr(new_node, name, getattr(old_node, name))
    return new_node


def fix_missing_locations(node):
    waiting = [(node, {"lineno": 1, "col_offset": 0, "end_lineno": 1, "end_col_offset": 0})]
    while waiting:
        one, place = waiting.pop()
        for name in one._attributes:
            if getattr(one, name, None) is None:
                setattr(one, name, place[name])
        place = place | {name: getattr(one, name) for name in one._attributes}
        waiting += [(child, place) for child in iter_child_nodes(one)]
    return node


def increment_lineno(node, n=1):
    for one in walk(node):
        for name in "lineno", "end_lineno":
            if getattr(one, name, None) is not None:
                setattr(one, name, getattr(one, name) + n)
    return node


def get_docstring(node, clean=True):
    if not isinstance(node, (AsyncFunctionDef, FunctionDef, ClassDef, Module)):
        raise TypeError(f"{type(node).__name__!r} can't have docstrings")
    if not node.body or not isinstance(node.body[0], Expr) or not isinstance(node.body[0].value, Str):
        return None
    from inspect import cleandoc
    return cleandoc(node.body[0].value.value) if clean else node.body[0].value.value


def get_source_segment(source, node, *, padded=False):
    if getattr(node, "end_lineno", None) is None or node.end_col_offset is None:
        return None
    lines = source.encode().splitlines(True)[node.lineno - 1:node.end_lineno]
    lines[-1] = lines[-1][:node.end_col_offset]
    margin = " " * len(lines[0][:node.col_offset].decode()) if padded and len(lines) > 1 else ""
    return margin + b"".join(lines)[node.col_offset:].decode()


class NodeVisitor:
    def visit(self, node):
        return getattr(self, "visit_" + type(node).__name__, self.generic_visit)(node)

    def generic_visit(self, node):
        for child in iter_child_nodes(node):
            self.visit(child)

    def visit_Constant(self, node):
        for old in Num, Str, Bytes, NameConstant, Ellipsis:
            if isinstance(node, old) and hasattr(self, "visit_" + old.__name__):
                return getattr(self, "visit_" + old.__name__)(node)
        return self.generic_visit(node)


class NodeTransformer(NodeVisitor):
    def generic_visit(self, node):
        for name, field in iter_fields(node):
            if isinstance(field, list):
                items = []
                for item in field:
                    if not isinstance(item, AST):
                        items.append(item)
                    elif (made := self.visit(item)) is not None:
                        items += [made] if isinstance(made, AST) else made
                field[:] = items
            elif isinstance(field, AST):
                if (made := self.visit(field)) is None:
                    delattr(node, name)
                else:
                    setattr(node, name, made)
        return node
