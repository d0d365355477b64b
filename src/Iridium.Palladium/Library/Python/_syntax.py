# The classes of syntax trees, and parsing. SyntaxExport.cs describes what _parse() returns.


class AST:
    __module__ = "ast"
    _fields = _attributes = __match_args__ = _lists = ()

    def __init__(self, /, *args, **kwargs):
        if len(args) > len(self._fields):
            count = len(self._fields)
            raise TypeError(f"{type(self).__name__} constructor takes at most {count} positional argument{'s' * (count != 1)}")
        for name, value in zip(self._fields, args):
            if name in kwargs:
                raise TypeError(f"{type(self).__name__} got multiple values for argument {name!r}")
            setattr(self, name, value)
        for name in self._fields[len(args):]:
            if name not in kwargs and (name in self._lists or name == "ctx"):
                setattr(self, name, _shared["Load"] if name == "ctx" else [])
        for name, value in kwargs.items():
            setattr(self, name, value)


# Each entry is a class and its fields. A star marks a list, and a question mark a field that can be None.
_FUNCTION = "name args body* decorator_list* returns? type_comment? type_params*"
_GRAMMAR = {
    "mod": "Module body* type_ignores*; Interactive body*; Expression body; FunctionType argtypes* returns",
    "stmt": f"""FunctionDef {_FUNCTION}; AsyncFunctionDef {_FUNCTION}; ClassDef name bases* keywords* body* decorator_list* type_params*;
        Return value?; Delete targets*; Assign targets* value type_comment?; TypeAlias name type_params* value;
        AugAssign target op value; AnnAssign target annotation value? simple; For target iter body* orelse* type_comment?;
        AsyncFor target iter body* orelse* type_comment?; While test body* orelse*; If test body* orelse*;
        With items* body* type_comment?; AsyncWith items* body* type_comment?; Match subject cases*; Raise exc? cause?;
        Try body* handlers* orelse* finalbody*; TryStar body* handlers* orelse* finalbody*; Assert test msg?; Import names*;
        ImportFrom module? names* level?; Global names*; Nonlocal names*; Expr value; Pass; Break; Continue""",
    "expr": """BoolOp op values*; NamedExpr target value; BinOp left op right; UnaryOp op operand; Lambda args body;
        IfExp test body orelse; Dict keys* values*; Set elts*; ListComp elt generators*; SetComp elt generators*;
        DictComp key value generators*; GeneratorExp elt generators*; Await value; Yield value?; YieldFrom value;
        Compare left ops* comparators*; Call func args* keywords*; FormattedValue value conversion format_spec?;
        JoinedStr values*; Constant value kind?; Attribute value attr ctx; Subscript value slice ctx; Starred value ctx;
        Name id ctx; List elts* ctx; Tuple elts* ctx; Slice lower? upper? step?""",
    "expr_context": "Load; Store; Del",
    "boolop": "And; Or",
    "operator": "Add; Sub; Mult; MatMult; Div; Mod; Pow; LShift; RShift; BitOr; BitXor; BitAnd; FloorDiv",
    "unaryop": "Invert; Not; UAdd; USub",
    "cmpop": "Eq; NotEq; Lt; LtE; Gt; GtE; Is; IsNot; In; NotIn",
    "excepthandler": "ExceptHandler type? name? body*",
    "pattern": """MatchValue value; MatchSingleton value; MatchSequence patterns*; MatchMapping keys* patterns* rest?;
        MatchClass cls patterns* kwd_attrs* kwd_patterns*; MatchStar name?; MatchAs pattern? name?; MatchOr patterns*""",
    "type_ignore": "TypeIgnore lineno tag",
    "type_param": "TypeVar name bound? default_value?; ParamSpec name default_value?; TypeVarTuple name default_value?",
    "AST": """comprehension target iter ifs* is_async; arguments posonlyargs* args* vararg? kwonlyargs* kw_defaults* kwarg? defaults*;
        arg arg annotation? type_comment?; keyword arg? value; alias name asname?; withitem context_expr optional_vars?;
        match_case pattern guard? body*""",
}
_PLACED = "stmt", "expr", "excepthandler", "pattern", "type_param", "arg", "keyword", "alias"


def _define(classes, base, name, *fields):
    names = tuple([field.rstrip("*?") for field in fields])
    members = {"__module__": "ast", "_fields": names, "__match_args__": names}
    members["_lists"] = tuple([field[:-1] for field in fields if field[-1] == "*"])
    members |= {field[:-1]: None for field in fields if field[-1] == "?"}
    if name in _PLACED:
        members |= {"_attributes": ("lineno", "col_offset", "end_lineno", "end_col_offset"), "end_lineno": None, "end_col_offset": None}
    classes[name] = type(name, (classes[base],), members)


def _define_all():
    classes = {"AST": AST}
    for base, kinds in _GRAMMAR.items():
        if base != "AST":
            _define(classes, "AST", base)
        for kind in kinds.split(";"):
            _define(classes, base, *kind.split())
    return classes


classes = _define_all()

BINARY = dict(zip("+ - * @ / % ** << >> | ^ & //".split(), "Add Sub Mult MatMult Div Mod Pow LShift RShift BitOr BitXor BitAnd FloorDiv".split()))
UNARY = {"~": "Invert", "not": "Not", "+": "UAdd", "-": "USub"}
BOOLEAN = {"and": "And", "or": "Or"}
COMPARISON = dict(zip(["==", "!=", "<", "<=", ">", ">=", "is", "is not", "in", "not in"], "Eq NotEq Lt LtE Gt GtE Is IsNot In NotIn".split()))
_OPERATORS = {"BinOp": BINARY, "AugAssign": BINARY, "UnaryOp": UNARY, "BoolOp": BOOLEAN}
_TARGETS = {"Assign": "targets", "Delete": "targets", "AugAssign": "target", "AnnAssign": "target", "For": "target",
            "AsyncFor": "target", "comprehension": "target", "NamedExpr": "target", "withitem": "optional_vars", "TypeAlias": "name"}
_shared = {name: kind() for name, kind in classes.items()
           if kind.__base__.__name__ in ("expr_context", "boolop", "operator", "unaryop", "cmpop")}


def _resolve(field, nodes):
    if type(field) is list:
        return [nodes[item[0]] if type(item) is tuple else item for item in field]
    return nodes[field[0]] if type(field) is tuple else field


def _mark(targets, context):
    waiting = list(targets) if type(targets) is list else [targets] if targets else []
    while waiting:
        target = waiting.pop()
        target.ctx = _shared[context]
        waiting += [target.value] if type(target).__name__ == "Starred" else getattr(target, "elts", ())


def read(source, filename, mode):
    if "\0" in source:
        raise SyntaxError("source code string cannot contain null bytes")
    entries = _parse(source, filename)
    statements = [entries[index] for index, in entries[0][2]]
    if mode == "eval" and [kind for kind, *_ in statements] != ["Expr"]:
        line = statements[-1][1][0] if statements else 0
        raise SyntaxError("invalid syntax", (filename, line, 1, source.split("\n")[line - 1]))
    return entries


def _last_statement(node):
    """A compound statement ends with the last statement in it, whereas the parser's span reaches the next one."""
    for field in "finalbody", "orelse", "handlers", "cases", "body":
        if field in node._lists and (block := getattr(node, field)):
            return block[-1].body[-1] if field == "cases" else block[-1]


def parse(source, filename, mode):
    entries = read(source, filename, mode)
    nodes = [None] * len(entries)
    for index in reversed(range(len(entries))):
        name, place, *fields = entries.pop()
        node = nodes[index] = classes[name](*[_resolve(field, nodes) for field in fields])
        if place:
            node.lineno, node.col_offset, node.end_lineno, node.end_col_offset = place
            if last := _last_statement(node):
                node.end_lineno, node.end_col_offset = last.end_lineno, last.end_col_offset
        if name in _OPERATORS:
            node.op = _shared[_OPERATORS[name][node.op]]
        elif name == "Compare":
            node.ops = [_shared[COMPARISON[sign]] for sign in node.ops]
        if name in _TARGETS:
            _mark(getattr(node, _TARGETS[name]), "Del" if name == "Delete" else "Store")
    body = nodes[0].body
    if mode != "eval":
        return classes["Interactive"](body) if mode == "single" else nodes[0]
    return classes["Expression"](body[0].value)
