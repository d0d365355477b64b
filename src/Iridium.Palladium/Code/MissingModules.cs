using System.Collections.Frozen;

namespace Iridium.Palladium.Code;

/// <summary>Hints for modules that are not available.</summary>
internal static class MissingModules
{
    private const string Network = "the network is not available to programs; ask the host for a function that fetches what you need";
    private const string Files = "files are not available to programs; ask the host for a function that reads or writes them";
    private const string Processes = "starting others is not available to programs; ask the host for a function that does it";
    private const string Threads = "threads are not available: a program does one thing at a time; use asyncio, or start another program";
    private const string Databases = "databases are not available to programs; ask the host for a function that asks yours";
    private const string Native = "packages with machine code are not supported; statistics, math and lists may do";
    public const string Internals = "programs are not allowed to look into the machine that runs them";
    private const string Outside = "files and other programs are not available here; ask the host for a function";
    private const string Host = "this host has no functions for programs";
    private const string Programs = "this host does not let programs use one another";
    private const string SearchPath = "changing sys.path is not supported: modules are looked for beside the program's first file, " +
        "and for tests also in the folders above; lib/util.py is `import lib.util`";
    private const string Other = "it is not available: neither a file of the program nor in the library";

    private static readonly FrozenDictionary<string, string> Hints = new (string Hint, string Modules)[]
    {
        (Host, "host"),
        ("weak references are not available, since no program sees an object die; use a dict", "weakref"),
        ("it is not available; use a list, a bytearray or struct", "array"),
        (Programs, "iridium"),
        (Network, "requests httpx aiohttp urllib3 http socket ssl smtplib imaplib ftplib websocket websockets " +
            "paramiko socketserver boto3 botocore slack_sdk openai anthropic"),
        (Files, "pathlib shutil tempfile glob fileinput mmap zipfile tarfile shelve dbm"),
        (Processes, "subprocess multiprocessing pty webbrowser"),
        (Threads, "threading _thread concurrent sched"),
        (Databases, "sqlite3 psycopg2 psycopg pymysql mysql pymongo redis sqlalchemy"),
        (Native, "numpy pandas scipy matplotlib sklearn torch tensorflow cv2 PIL cryptography"),
        (Internals, "ctypes gc importlib imp runpy code codeop dis marshal sysconfig site resource platform psutil tracemalloc"),
        (Network, "urllib.request urllib.error urllib.response urllib2 xmlrpc poplib select selectors grpc"),
        (Files, "argparse.FileType codecs.open logging.handlers logging.FileHandler aiofiles openpyxl"),
        (Instead("use zoneinfo: datetime.now(ZoneInfo('Europe/Berlin'))"), "pytz tzlocal dateutil.tz"),
        (Instead("use datetime.fromisoformat or strptime, timedelta, calendar.monthrange, zoneinfo"), "dateutil arrow pendulum"),
        (Instead("use dataclasses, and check the values in __post_init__"), "pydantic attr attrs marshmallow jsonschema"),
        (Instead("use json, or let the host read it and hand over the data"), "yaml ruamel toml tomllib tomli configparser"),
        (Instead("let the host parse it and hand over the data, or use re"), "xml lxml xmltodict bs4 html.parser email"),
        (Instead("use json"), "pickle simplejson ujson orjson msgpack"),
        (Instead("in place of ast.literal_eval use json.loads, int or float"), "ast"),
        (Instead("programs get no signals; use asyncio.timeout for a time limit, try and finally to tidy up"), "signal"),
        (Instead("use try and finally"), "atexit"),
        (Instead("use zlib"), "gzip bz2 lzma"),
        (Instead("use str.encode and bytes.decode"), "chardet"),
        (Instead("use argparse"), "click typer docopt fire optparse getopt"),
        (Instead("use print and f-strings"), "rich tabulate colorama termcolor tqdm locale"),
        (Instead("use f-strings or string.Template"), "jinja2 mako"),
        (Instead("use logging"), "loguru structlog"),
        (Instead("use typing"), "typing_extensions"),
        (Instead("use re"), "regex"),
        (Instead("use time.perf_counter"), "timeit cProfile profile"),
        (Instead("settings come from the host, in os.environ: `iridium run --env NAME=value`"), "dotenv decouple getpass"),
        (Instead("programs serve no requests themselves; the host calls their functions"), "flask fastapi django uvicorn"),
        (Instead("assign a stand-in, `shop.fetch = lambda url: 42`: `iridium test` gives each test a machine of its own"),
            "mock unittest.mock pytest_mock freezegun"),
        (Instead("`iridium test` runs functions test_…, async ones too"), "doctest nose hypothesis pytest_asyncio"),
    }.SelectMany(group => group.Modules.Split(' ').Select(module => (module, group.Hint)))
        .ToFrozenDictionary(pair => pair.module, pair => pair.Hint);

    public static string? HintForMemberOf(string module, string member) =>
        Hints.GetValueOrDefault($"{module}.{member}") ?? HintForMembersOf(module);

    /// <summary>Returns the hint for an entry in <see cref="Library.UnsupportedApis"/>.</summary>
    public static string HintForUnsupportedApi(string owner, string member) => HintForMemberOf(owner, member) ?? (owner, member) switch
    {
        (_, ['_', ..]) => "it is private to CPython's library; use what is documented",
        (_, "basicConfig(filename=)") => "programs have no files; write stream=sys.stdout",
        (_, "ArgumentParser(fromfile_prefix_chars=)" or "from_file") => Files,
        (_, "add_signal_handler" or "remove_signal_handler") => Hints["signal"],
        ("builtins.memoryview", _) => "use bytes(view), and struct.unpack for other items than bytes",
        ("re.Pattern", _) => "use finditer, or match(text, pos)",
        ("collections.UserString", _) => "give this argument without its name",
        (_, [.., ')']) => "leave this argument out",
        ("types.CodeType", _) => Internals,
        _ => "write it yourself, or ask the host for a function",
    };

    /// <param name="usesPath">Whether the program tries to change its module search path.</param>
    public static string HintFor(string module, bool usesPath = false) =>
        Hints.GetValueOrDefault(module) ?? Hints.GetValueOrDefault(module.Split('.')[0], usesPath ? SearchPath : Other);

    public static string HintAtPrompt(string module) => HintFor(module) is var hint and not Other ? hint
        : "it is not in the library, and the prompt imports no files; !load_file runs one here";

    /// <summary>The members that the library's <c>os</c> omits are those that would leave the sandbox.</summary>
    private static string? HintForMembersOf(string module) => module switch
    {
        "os" or "os.path" => Outside,
        "sys" => Internals,
        "pytest" => Instead("there are raises, warns, approx, fixture, mark, param, fail, skip and xfail"),
        "unittest" => Instead("write classes of TestCase, and run them by unittest.main() or `iridium test`"),
        _ => null,
    };

    private static string Instead(string way) => $"it is not available; {way}";
}
