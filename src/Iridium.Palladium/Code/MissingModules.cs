using System.Collections.Frozen;

namespace Iridium.Palladium.Code;

/// <summary>Hints for modules that are not available.</summary>
internal static class MissingModules
{
    private const string Network = "the network is not available to programs; use a host function to fetch data";
    private const string Files = "it is not available; use open, pathlib, shutil or zipfile";
    private const string Processes = "processes are not available to programs; use a host function to start one";
    private const string Threads =
        "threads are not available: a program is single-threaded; use asyncio, or start another program";
    private const string Databases = "databases are not available to programs; use a host function to query one";
    private const string Native = "packages with native code are not supported; try statistics, math or lists";
    public const string Internals = "programs are not allowed to inspect the interpreter";
    private const string OperatingSystem = "a program has its own files, but no processes, users, links or devices";
    private const string Host = "this host provides no host functions";
    private const string Programs = "this host does not allow programs to call each other";
    private const string SearchPath =
        "changing sys.path is not supported: modules are resolved relative to the main file, "
        + "and for tests also in its parent folders; lib/util.py is `import lib.util`";
    private const string Other = "it is not available: it is neither a file of the program nor in the standard library";

    private static readonly FrozenDictionary<string, string> Hints = new (string Hint, string Modules)[]
    {
        (Host, "host"),
        (Programs, "iridium"),
        (
            Network,
            "requests httpx aiohttp urllib3 http socket ssl smtplib imaplib ftplib websocket websockets "
                + "paramiko socketserver boto3 botocore slack_sdk openai anthropic"
        ),
        (Files, "fileinput mmap tarfile shelve dbm"),
        (Processes, "subprocess multiprocessing pty webbrowser"),
        (Threads, "sched"),
        (Databases, "sqlite3 psycopg2 psycopg pymysql mysql pymongo redis sqlalchemy"),
        (Native, "numpy pandas scipy matplotlib sklearn torch tensorflow cv2 PIL cryptography"),
        (
            Internals,
            "ctypes gc imp runpy code codeop dis marshal "
                + "sysconfig site resource psutil tracemalloc"
        ),
        (Network, "urllib.request urllib.error urllib.response urllib2 xmlrpc poplib select selectors grpc"),
        (Files, "argparse.FileType logging.handlers aiofiles openpyxl"),
        (Instead("use zoneinfo: datetime.now(ZoneInfo('Europe/Berlin'))"), "pytz tzlocal dateutil.tz"),
        (
            Instead("use datetime.fromisoformat or strptime, timedelta, calendar.monthrange, zoneinfo"),
            "dateutil arrow pendulum"
        ),
        (
            Instead("use dataclasses, and check the values in __post_init__"),
            "pydantic attr attrs marshmallow jsonschema"
        ),
        (Instead("use json or tomllib, or let the host parse it and pass the data"), "ruamel toml tomli configparser"),
        (Instead("use xml.etree.ElementTree or html.parser"), "xml lxml xmltodict bs4"),
        (Instead("email.utils has addresses and dates; let the host build and parse messages"), "email"),
        (Instead("place the package's Python sources beside the script"), "yaml six sortedcontainers markupsafe idna"),
        (Instead("use json"), "simplejson ujson orjson msgpack"),
        (
            Instead(
                "programs do not receive signals; use asyncio.timeout for a time limit, and try/finally for cleanup"
            ),
            "signal"
        ),
        (Instead("use try and finally"), "atexit"),
        (Instead("use gzip or zlib"), "bz2 lzma"),
        (Instead("use str.encode and bytes.decode"), "chardet"),
        (Instead("use argparse"), "click typer docopt fire optparse getopt"),
        (Instead("use print and f-strings"), "rich tabulate colorama termcolor tqdm locale"),
        (Instead("use f-strings or string.Template"), "jinja2 mako"),
        (Instead("use logging"), "loguru structlog"),
        (Instead("use typing"), "typing_extensions"),
        (Instead("use re"), "regex"),
        (Instead("use time.perf_counter"), "timeit cProfile profile"),
        (
            Instead("settings come from the host, in os.environ: `iridium run --env NAME=value`"),
            "dotenv decouple getpass"
        ),
        (
            Instead("programs do not serve requests themselves; the host calls their functions"),
            "flask fastapi django uvicorn"
        ),
        (
            Instead("assign a replacement, `shop.fetch = lambda url: 42`; `iridium test` runs each test in its own VM"),
            "mock unittest.mock pytest_mock freezegun"
        ),
        (
            Instead("`iridium test` runs test_… functions, including async ones"),
            "doctest nose hypothesis pytest_asyncio"
        ),
    }
        .SelectMany(group => group.Modules.Split(' ').Select(module => (module, group.Hint)))
        .ToFrozenDictionary(pair => pair.module, pair => pair.Hint);

    /// <summary>
    /// The modules of CPython on Linux that the library lacks. A package stands for all of its modules.
    /// </summary>
    private static readonly FrozenSet<string> Standard = (
        "atexit bdb bz2 cProfile cmd code codeop colorsys compileall configparser ctypes curses dbm "
        + "dis doctest "
        + "encodings ensurepip faulthandler fcntl filecmp fileinput ftplib gc genericpath getopt getpass "
        + "grp http imaplib "
        + "locale lzma mailbox marshal mimetypes mmap modulefinder multiprocessing netrc opcode "
        + "optparse pdb "
        + "pickletools plistlib poplib posix profile pstats pty pwd py_compile pyclbr pydoc "
        + "pyexpat quopri "
        + "readline resource rlcompleter runpy sched select selectors shelve signal site smtplib socket "
        + "socketserver sqlite3 "
        + "ssl stringprep subprocess symtable sysconfig syslog tabnanny tarfile termios timeit "
        + "tkinter token tokenize "
        + "trace tracemalloc tty turtle venv wave webbrowser wsgiref xmlrpc zipapp zipimport ntpath "
        + "email.base64mime "
        + "email.charset email.contentmanager email.encoders email.errors email.feedparser email.generator "
        + "email.header "
        + "email.headerregistry email.iterators email.message email.mime email.parser email.policy "
        + "email.quoprimime "
        + "importlib.readers importlib.simple logging.config "
        + "logging.handlers unittest.mock "
        + "urllib.error urllib.request urllib.response urllib.robotparser xml.dom xml.parsers json.scanner json.tool "
        + "xml.etree.ElementInclude xml.etree.ElementPath xml.etree.cElementTree xml.sax.expatreader xml.sax.handler "
        + "xml.sax.xmlreader"
    )
        .Split(' ')
        .ToFrozenSet();

    public static bool IsStandard(string module) =>
        !LibrarySources.Has(module) && ReachableCode.PackagesAround(module).Append(module).Any(Standard.Contains);

    /// <summary>Whether CPython has a name in a module, and the library lacks it.</summary>
    public static bool IsStandard(string module, string name) =>
        LibrarySources.Has(module)
            ? Library.UnsupportedApis.Has(module, name) || IsStandard($"{module}.{name}")
            : IsStandard(module);

    public static string? HintForMemberOf(string module, string member) =>
        Hints.GetValueOrDefault($"{module}.{member}") ?? HintForMembersOf(module);

    /// <summary>Returns the hint for an entry in <see cref="Library.UnsupportedApis"/>.</summary>
    public static string HintForUnsupportedApi(string owner, string member) =>
        HintForMemberOf(owner, member)
        ?? (owner, member) switch
        {
            (_, ['_', ..]) => "it is private to CPython's library; use a documented API",
            (_, "ArgumentParser(fromfile_prefix_chars=)" or "from_file") => Files,
            (_, "add_signal_handler" or "remove_signal_handler") => Hints["signal"],
            ("re.Pattern", _) => "use finditer, or match(text, pos)",
            ("collections.UserString", _) => "pass this argument by position",
            (_, [.., ')']) => "omit this argument",
            ("types.CodeType", _) => Internals,
            _ => "implement it yourself, or use a host function",
        };

    /// <param name="usesPath">Whether the program tries to change its module search path.</param>
    public static string HintFor(string module, bool usesPath = false) =>
        Hints.GetValueOrDefault(module) ?? Hints.GetValueOrDefault(module.Split('.')[0], usesPath ? SearchPath : Other);

    public static string HintAtPrompt(string module) =>
        HintFor(module) is var hint and not Other
            ? hint
            : "it is not in the library, and the prompt cannot import files; use !load_file to run one";

    /// <summary>The members that the library's <c>os</c> omits are those that would leave the sandbox.</summary>
    private static string? HintForMembersOf(string module) =>
        module switch
        {
            "os" or "os.path" => OperatingSystem,
            "sys" => Internals,
            "threading" or "_thread" => Threads,
            "pathlib.Path" or "pathlib.PosixPath" => OperatingSystem,
            "pytest" => Instead("use raises, warns, approx, fixture, mark, param, fail, skip and xfail"),
            "unittest" => Instead("write TestCase classes, and run them with unittest.main() or `iridium test`"),
            _ => null,
        };

    private static string Instead(string way) => $"it is not available; {way}";
}
