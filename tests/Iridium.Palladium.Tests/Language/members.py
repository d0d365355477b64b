"""Writes cpython-members.txt: what the classes and functions of cpython-names.txt have in CPython 3.13. Run it in this folder.

A row is `owner | an expression that gives one | its members`. A member that takes keywords has them in brackets; those of a
class itself are in the row of its module.
"""
import _pydatetime
import inspect
import re
import warnings

# Many attributes are only on objects. These cannot be made by ARGUMENTS, or people get them in another way.
SAMPLES = {
    "argparse.ArgumentError": "argparse.ArgumentError(None, 'a')",
    "argparse._ArgumentGroup": "argparse.ArgumentParser().add_argument_group()",
    "argparse._MutuallyExclusiveGroup": "argparse.ArgumentParser().add_mutually_exclusive_group()",
    "argparse._SubParsersAction": "argparse.ArgumentParser().add_subparsers()",
    "array.array": "array.array('i')",
    "asyncio.EventLoop": "asyncio.new_event_loop()",
    "asyncio.Future": "asyncio.new_event_loop().create_future()",
    "asyncio.Task": "asyncio.new_event_loop().create_task(asyncio.sleep(0))",
    "asyncio.Handle": "asyncio.new_event_loop().call_soon(int)",
    "asyncio.TimerHandle": "asyncio.new_event_loop().call_later(1, int)",
    "asyncio.Timeout": "asyncio.Timeout(None)",
    "builtins.ExceptionGroup": "ExceptionGroup('a', [ValueError()])",
    "builtins.BaseExceptionGroup": "BaseExceptionGroup('a', [SystemExit()])",
    "builtins.UnicodeDecodeError": "UnicodeDecodeError('a', b'a', 0, 1, 'a')",
    "builtins.UnicodeEncodeError": "UnicodeEncodeError('a', 'a', 0, 1, 'a')",
    "builtins.UnicodeTranslateError": "UnicodeTranslateError('a', 0, 1, 'a')",
    "builtins.dict_keys": "{}.keys()",
    "builtins.dict_items": "{}.items()",
    "builtins.dict_values": "{}.values()",
    "builtins.type": "type('a', (), {})",
    "contextvars.Token": "contextvars.ContextVar('a').set(1)",
    "csv.DictWriter": "csv.DictWriter(io.StringIO(), [])",
    "csv.reader": "csv.reader([])",
    "csv.writer": "csv.writer(io.StringIO())",
    "dataclasses.Field": "dataclasses.field()",
    "datetime.timezone": "datetime.timezone.utc",
    "datetime.tzinfo": "datetime.tzinfo",
    "decimal.Context": "decimal.getcontext()",
    "enum.Enum": "enum.Enum('a', 'A').A",
    "enum.Flag": "enum.Flag('a', 'A').A",
    "functools._lru_cache_wrapper": "functools.cache(lambda: 0)",
    "gzip.GzipFile": "gzip.GzipFile(fileobj=io.BytesIO())",
    "hashlib.HASH": "hashlib.sha256()",
    "hmac.HMAC": "hmac.new(b'a', b'a', 'md5')",
    "http.HTTPMethod": "http.HTTPMethod.GET",
    "http.HTTPStatus": "http.HTTPStatus.OK",
    "inspect.BoundArguments": "inspect.Signature().bind()",
    "inspect.Parameter": "inspect.Parameter('a', inspect.Parameter.KEYWORD_ONLY)",
    "inspect.Signature": "inspect.signature(lambda: 0)",
    "io.TextIOWrapper": "io.TextIOWrapper(io.BytesIO())",
    "itertools.chain": "itertools.chain",
    "json.JSONDecodeError": "json.JSONDecodeError('a', 'a', 0)",
    "logging.Logger": "logging.getLogger('a')",
    "logging.LoggerAdapter": "logging.LoggerAdapter(logging.getLogger('a'))",
    "logging.LogRecord": "logging.makeLogRecord({})",
    "os.environ": "os.environ",
    "re.Match": "re.match('a', 'a')",
    "re.Pattern": "re.compile('a')",
    "struct.Struct": "struct.Struct('b')",
    "time.struct_time": "time.gmtime(0)",
    "traceback.FrameSummary": "traceback.FrameSummary('a', 1, 'a')",
    "traceback.TracebackException": "traceback.TracebackException(ValueError, ValueError(), None)",
    "types.CodeType": "(lambda: 0).__code__",
    "types.CoroutineType": "asyncio.sleep(0)",
    "types.FunctionType": "(lambda: 0)",
    "types.GeneratorType": "(a for a in 'a')",
    "types.MappingProxyType": "types.MappingProxyType({})",
    "urllib.parse.ParseResult": "urllib.parse.urlparse('a')",
    "urllib.parse.SplitResult": "urllib.parse.urlsplit('a')",
    "urllib.request.Request": "urllib.request.Request('http://a')",
    "uuid.UUID": "uuid.uuid4()",
    "xml.etree.ElementTree.Element": "xml.etree.ElementTree.Element('a')",
    "zoneinfo.ZoneInfo": "zoneinfo.ZoneInfo('UTC')",
    **{f"sys.{name}": f"sys.{name}"
       for name in "stdin stdout stderr flags float_info int_info hash_info implementation version_info".split()},
}
ARGUMENTS = ["()", "('a')", "(1)", "(b'a')", "(int)", "('a', 'a')", "(1, 1, 1)"]

# What these take is hidden behind **kwargs.
KEYWORDS = {
    "add_argument_group": "title description prefix_chars argument_default conflict_handler",
    "basicConfig": "filename filemode format datefmt style level stream handlers force encoding errors",
}

# Calling these would touch the machine, and Iridium will never have them.
NEVER = re.compile(r"File|Watcher|Transport|Protocol$|Server|Stream[RW]|Policy|\w+EventLoop|^os\.[^egp]|TestProgram|^shutil|^tempfile|^zipfile|^glob|^importlib.resources|^ast\.[^l]"
                   r"|^socket|^gc|^doctest|^locale|^pkgutil|^concurrent|^importlib.(abc|machinery|metadata)|^timeit|^pickle\.[PU]|^tokenize"
                   r"|^urllib\.request\.(?!Request|urlopen)|^urllib\.error")


def keywords(function):
    if getattr(function, "__name__", "") in KEYWORDS:
        return KEYWORDS[function.__name__].split()
    # What is written in C often tells no signature; its twin in Python or its documentation does.
    twin = _pydatetime
    for part in getattr(function, "__qualname__", "?").split("."):
        twin = getattr(twin, part, None)
    for one in function, twin:
        try:
            parameters = inspect.signature(one).parameters.values()
        except (TypeError, ValueError):
            continue
        names = [one.name for one in parameters if one.kind in (one.POSITIONAL_OR_KEYWORD, one.KEYWORD_ONLY)]
        return [name for name in names if name not in ("self", "cls") and name[0] != "_" and takes(function, name)]
    written = re.match(r"\w+\(.*|", function.__doc__ or "")[0]
    return [name for name in re.findall(r"(\w+)=", written) if takes(function, name)]


def takes(function, keyword):
    if inspect.isbuiltin(function) or getattr(function, "__module__", "") == "builtins":
        try:
            function(**{keyword: None, "unknown": None})
        except Exception as error:
            return "no keyword" not in str(error)
    return True


def described(owner, name):
    try:
        member = getattr(owner, name)
    except Exception:
        return None
    found = callable(member) and name[0] != "_" and keywords(member)
    return f"{name}({','.join(found)})" if found else name


def sample_of(owner):
    name = owner.removeprefix("builtins.")
    for arguments in ARGUMENTS:
        try:
            eval(name + arguments, modules)
            return name + arguments
        except Exception:
            pass
    return name


warnings.simplefilter("ignore")
names = {owner: rest.split() for owner, rest in (row.split(": ") for row in open("cpython-names.txt")) if owner[-1] != "."}
modules = {name.split(".")[0]: __import__(name) for name in names}
rows, seen = [], {type(eval(sample, modules)) for sample in SAMPLES.values()}
for name, members in names.items():
    module = eval(name, modules)
    harmless = [member for member in members if not NEVER.search(f"{name}.{member}") and member not in ("help", "breakpoint")]
    found = [member in harmless and described(module, member) or member for member in members]
    # Built-ins that are missing have a check of their own.
    rows.append((name, name, [member for member in found if name != "builtins" or "(" in member]))
    for member in harmless:
        if isinstance(kind := getattr(module, member, None), type) and kind not in seen and kind.__name__ == member:
            seen.add(kind)
            SAMPLES.setdefault(f"{name}.{member}", sample_of(f"{name}.{member}"))
for owner, sample in SAMPLES.items():
    one = eval(sample, modules)
    # What is inherited from a built-in type is in that type's row.
    kind = one if isinstance(one, type) else type(one)
    inherited = {name for base in kind.__mro__[1:] if base.__module__ == "builtins" for name in dir(base)}
    own = [name for name in dir(one) if "__" not in name and (name not in inherited or name in vars(kind))]
    rows.append((owner, sample, [found for name in own if (found := described(one, name))]))
with open("cpython-members.txt", "w") as file:
    file.writelines(f"{owner} | {sample} | {' '.join(members)}\n" for owner, sample, members in sorted(rows) if members)
