using System.Collections.Frozen;

namespace Iridium.Palladium.Code;

/// <summary>What to do instead of importing a module that is not there.</summary>
internal static class MissingModules
{
    private const string Network = "the network is not available to programs; ask the host for a function that fetches what you need";
    private const string Files = "files are not available to programs; ask the host for a function that reads or writes them";
    private const string Processes = "starting others is not available to programs; ask the host for a function that does it";
    private const string Threads = "threads are not available: a program does one thing at a time; use asyncio, or start another program";
    private const string Databases = "databases are not available to programs; ask the host for a function that asks yours";
    private const string Native = "packages with machine code are not supported; statistics, math and lists may do";
    public const string Inside = "programs are not allowed to look into the machine that runs them";
    private const string Outside = "files and other programs are not available here; ask the host for a function";
    private const string Host = "this host has no functions for programs";
    private const string Programs = "this host does not let programs use one another";
    private const string Other = "it is not available: neither a file of the program nor in the library";

    private static readonly FrozenDictionary<string, string> Hints = new (string Hint, string Modules)[]
    {
        (Host, "host"),
        ("weak references are not available, since no program sees an object die; use a dict", "weakref"),
        ("it is not available; use a list, a bytearray or struct", "array"),
        (Programs, "iridium"),
        (Network, "requests httpx aiohttp urllib3 http socket ssl smtplib imaplib ftplib websocket websockets " +
            "paramiko socketserver boto3 botocore slack_sdk openai anthropic"),
        (Files, "pathlib shutil tempfile glob fileinput mmap zipfile tarfile gzip bz2 lzma pickle shelve dbm"),
        (Processes, "subprocess multiprocessing signal pty"),
        (Threads, "threading _thread concurrent sched"),
        (Databases, "sqlite3 psycopg2 psycopg pymysql mysql pymongo redis sqlalchemy"),
        (Native, "numpy pandas scipy matplotlib sklearn torch tensorflow cv2 PIL lxml cryptography"),
        (Inside, "ctypes gc importlib imp runpy code codeop dis ast marshal sysconfig site atexit resource"),
    }.SelectMany(group => group.Modules.Split(' ').Select(module => (module, group.Hint)))
        .ToFrozenDictionary(pair => pair.module, pair => pair.Hint);

    /// <summary>What the library's <c>os</c> leaves out reaches out of the program.</summary>
    public static string? HintForMemberOf(string module) => module switch
    {
        "os" or "os.path" => Outside,
        "sys" => Inside,
        _ => null,
    };

    public static string HintFor(string module) => Hints.GetValueOrDefault(module.Split('.')[0], Other);
}
