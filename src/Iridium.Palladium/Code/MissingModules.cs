using System.Collections.Frozen;

namespace Iridium.Palladium.Code;

/// <summary>Hints for modules that are not available.</summary>
internal static class MissingModules
{
    private const string Network =
        "programs have no sockets; send HTTP requests with requests or httpx, or use a host function";
    private const string HttpClients =
        "Iridium has its own requests, httpx and urllib3, which lack it; the node handles "
        + "connections, proxies and TLS, and always verifies certificates";
    private const string Files = "it is not available; use open, pathlib, shutil or zipfile";
    private const string Processes = "processes are not available to programs; use a host function to start one";
    private const string Threads =
        "threads are not available: a program is single-threaded; use asyncio, or start another program";
    private const string Databases = "databases are not available to programs; use a host function to query one";
    public const string Internals = "programs are not allowed to inspect the interpreter";
    private const string OperatingSystem = "a program has its own files, but no processes, users, links or devices";
    private const string Host = "this host provides no host functions";
    private const string Programs = "this host does not allow programs to call each other";
    private const string Submodule =
        "iridium has no modules but http and testing; a module of the host is imported by its own name";
    private const string SearchPath =
        "changing sys.path is not supported: modules are resolved relative to the main file, "
        + "and for tests also in its parent folders; lib/util.py is `import lib.util`";
    private const string Other =
        "it is neither a file of the program nor in the standard library; a pure-Python package can be added "
        + "with --packages";

    private static readonly FrozenDictionary<string, string> Hints = new (string Hint, string Modules)[]
    {
        (Host, "host"),
        (Programs, "iridium iridium.testing"),
        (Network, "http ssl smtplib imaplib ftplib socketserver xmlrpc poplib select selectors"),
        (Network, "urllib.response http.client"),
        (HttpClients, "requests httpx urllib3"),
        (Instead("use requests or httpx"), "aiohttp http.get http.post http.request"),
        (Instead("name the secret in the request: `requests.get(url, secret=\"stripe\")`"), "iridium.secret"),
        (Files, "fileinput mmap tarfile shelve dbm argparse.FileType logging.handlers"),
        (Processes, "subprocess multiprocessing pty webbrowser"),
        (Threads, "sched"),
        (Databases, "sqlite3"),
        (Internals, "ctypes imp runpy code codeop dis marshal sysconfig site resource tracemalloc"),
        (Instead("use xml.etree.ElementTree or html.parser"), "xml"),
        (Instead("email.utils has addresses and dates; let the host build and parse messages"), "email"),
        (
            Instead(
                "programs do not receive signals; use asyncio.timeout for a time limit, and try/finally for cleanup"
            ),
            "signal"
        ),
        (Instead("use try and finally"), "atexit"),
        (Instead("use gzip or zlib"), "bz2 lzma"),
        (Instead("use argparse"), "optparse getopt"),
        (Instead("use time.perf_counter"), "cProfile profile"),
        (Instead("settings come from the host, in os.environ: `iridium run --env NAME=value`"), "getpass"),
    }
        .SelectMany(group => group.Modules.Split(' ').Select(module => (module, group.Hint)))
        .ToFrozenDictionary(pair => pair.module, pair => pair.Hint);

    /// <summary>
    /// The modules of CPython on Linux that the library lacks. A package stands for all of its modules.
    /// </summary>
    private static readonly FrozenSet<string> Standard = (
        "__future__ _abc _asyncio _bisect _codecs _contextvars _csv _ctypes _datetime _decimal _functools _hashlib "
        + "_imp _io _json _locale _markupbase _pickle _random _signal _sre _ssl _strptime _struct _warnings _weakref "
        + "_weakrefset nturl2path sre_compile "
        + "_collections_abc _socket atexit bdb bz2 cmd code codeop compileall cProfile ctypes curses dbm dis "
        + "email.base64mime email.charset email.contentmanager email.encoders email.errors email.feedparser "
        + "email.generator email.header email.headerregistry email.iterators email.message email.mime email.parser "
        + "email.policy email.quoprimime encodings ensurepip faulthandler fcntl filecmp fileinput ftplib genericpath "
        + "getopt getpass grp http.client http.cookiejar http.cookies http.server imaplib importlib.readers "
        + "importlib.simple json.scanner json.tool logging.config "
        + "logging.handlers lzma mailbox marshal mmap modulefinder multiprocessing netrc ntpath opcode optparse pdb "
        + "pickletools plistlib poplib posix profile pstats pty pwd py_compile pyclbr pydoc pyexpat quopri "
        + "re._constants re._parser readline resource rlcompleter runpy sched select selectors shelve signal site "
        + "smtplib socketserver sqlite3 sre_constants sre_parse ssl stringprep subprocess symtable sysconfig syslog "
        + "tabnanny tarfile termios tkinter trace tracemalloc tty turtle "
        + "urllib.response urllib.robotparser venv wave webbrowser wsgiref xml.dom xml.etree.cElementTree "
        + "xml.etree.ElementInclude xml.etree.ElementPath xml.sax.expatreader xml.sax.handler xmlrpc zipapp "
        + "zipimport"
    )
        .Split(' ')
        .ToFrozenSet();

    public static bool IsStandard(string module) =>
        !LibrarySources.Has(module) && ReachableCode.PackagesAround(module).Append(module).Any(Standard.Contains);

    /// <summary>Whether CPython has a private module. The library can have an internal one of the same name.</summary>
    public static bool IsPrivate(string module) => module.StartsWith('_') && Standard.Contains(module);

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
    public static string HintFor(string module, bool usesPath = false)
    {
        if (Hints.TryGetValue(module, out string? hint))
            return hint;
        string package = module.Split('.')[0];
        return package == "iridium" ? Submodule : Hints.GetValueOrDefault(package, usesPath ? SearchPath : Other);
    }

    public static string HintAtPrompt(string module) =>
        HintFor(module) is var hint and not Other
            ? hint
            : "it is not in the library, and the prompt cannot import files; use !load_file to run one";

    /// <summary>The members that the library's <c>os</c> omits are those that would leave the sandbox.</summary>
    private static string? HintForMembersOf(string module) =>
        module switch
        {
            "os" or "os.path" => OperatingSystem,
            "sys" or "gc" => Internals,
            "socket" => Network,
            "urllib.request" => Instead("use urlopen or requests; the node handles redirects, proxies and TLS"),
            "threading" or "_thread" => Threads,
            "pathlib.Path" or "pathlib.PosixPath" => OperatingSystem,
            "pytest" => Instead("use raises, warns, approx, fixture, mark, param, fail, skip and xfail"),
            "unittest" => Instead("write TestCase classes, and run them with unittest.main() or `iridium test`"),
            _ when ModuleFiles.IsReplaced(module) => HttpClients,
            _ => null,
        };

    private static string Instead(string way) => $"it is not available; {way}";
}
