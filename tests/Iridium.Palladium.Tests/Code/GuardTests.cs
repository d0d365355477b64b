using Iridium.Palladium.Errors;
using Iridium.Palladium.Tests.Library;

namespace Iridium.Palladium.Tests.Code;

/// <summary>Something unsupported is an error only on an unguarded line of the script itself.</summary>
public sealed class GuardTests
{
    private static readonly Dictionary<string, PythonModule> Files = new()
    {
        ["library"] = new(
            """
            import os
            def size(): return os.statvfs('a')
            def connect():
                import ssl
                return ssl.SSLContext()
            def read(): return help('a')
            def convert(): return 'a'.encode('big5')
            """,
            "library.py"
        ),
        ["compat"] = new(
            """"
            import builtins, sys
            exec_ = getattr(builtins, "exec")
            if sys.version_info > (3,):
                exec_("""def fail(error):
                raise error from None
            """)
            """",
            "compat.py"
        ),
        ["tools"] = new(
            """
            import os, subprocess, urllib.robotparser, urllib.parse
            from multiprocessing import Pool
            from threading import Lock, Thread
            def quote(text): return Lock() and urllib.parse.quote(text)
            def run(): subprocess.run('id')
            def pool(): Pool()
            ACTIONS = {os.fork, subprocess.call}
            class Worker(Thread): pass
            """,
            "tools.py"
        ),
        ["zones"] = new(
            """
            import os
            def read(name):
                path = os.path.join("/usr/share/zoneinfo", name)
                return open(path, "rb").read() if os.path.isfile(path) else open(path)
            """,
            "zones.py"
        ),
        ["slow"] = new("import __main__\nwhile __main__.hangs: pass\nvalue = 7", "slow.py"),
        ["loader"] = new("def load(name): return __import__(name)", "loader.py"),
        ["needs_numpy"] = new("import numpy\ndef mean(): numpy.mean([])", "needs_numpy.py"),
        ["plugins.first"] = new("print('first runs')", "plugins/first.py"),
    };

    [Theory]
    [InlineData("try: help('a')\nexcept OSError: pass")]
    [InlineData("try: breakpoint()\nexcept Exception: pass")]
    [InlineData("try: import ujson\nexcept ImportError: pass")]
    [InlineData("import contextlib\nwith contextlib.suppress(AttributeError): os.fork()")]
    [InlineData("if hasattr(os, 'register_at_fork'): os.fork()")]
    [InlineData("if hasattr(os, 'getcwd'): pass\nelse: os.getcwdu()")]
    [InlineData("os.fork() if 'fork' in dir(os) else None")]
    [InlineData("getattr(os, 'name', None) == 'java' and os.fork()")]
    [InlineData("def f():\n if not hasattr(os, 'waitpid'): return\n os.fork()\nf()")]
    [InlineData(
        "def only_if(test): return lambda f: f if test else int\n@only_if(os.name == 'nt')\ndef f(): os.fork()\nf()"
    )]
    [InlineData("HAS_WAIT = hasattr(os, 'waitpid')\nif HAS_WAIT: os.fork()")]
    [InlineData("try: text = str\nexcept NameError: text = os.text")]
    public void A_guarded_line_is_a_warning_and_the_script_runs(string source)
    {
        source = $"import os\n{source}\nprint('end')";
        Assert.Equal(SourceErrorKind.UnsupportedWarning, Assert.Single(PythonScript.Compile(source).Warnings).Kind);
        Assert.Equal("end\n", ScriptRunner.Run(source));
    }

    [Theory]
    [InlineData("try: help('a')\nexcept FileNotFoundError: pass")]
    [InlineData("try: pass\nexcept Exception: help('a')")]
    [InlineData("if hasattr(os, 'waitpid'): pass\nos.fork()")]
    [InlineData("if os.getenv('A'): os.fork()")]
    [InlineData("os.fork() or hasattr(os, 'waitpid')")]
    public void Other_lines_are_errors(string source) =>
        Assert.Single(PythonScript.Compile($"import os\n{source}").Errors);

    [Fact]
    public void A_branch_for_another_version_is_not_reported() =>
        Assert.Empty(PythonScript.Compile("import sys\nif sys.version_info < (3,): help(sys.maxint)").Warnings);

    [Fact]
    public void In_an_imported_module_it_is_a_warning_and_a_catchable_error()
    {
        const string Source = """
            import library
            for function in library.size, library.connect, library.read, library.convert:
                try: function()
                except Exception as error: print(type(error).__name__)
            """;
        Assert.Equal(
            [2, 4, 6, 7],
            PythonScript.Compile(Source, find: Files.GetValueOrDefault).Warnings.Select(warning => warning.Line)
        );
        Assert.Equal("AttributeError\nModuleNotFoundError\nPermissionError\nLookupError\n", Run(Source));
    }

    [Fact]
    public void A_library_that_imports_unavailable_standard_modules_fails_only_where_it_uses_them() =>
        Assert.Equal(
            "a%20b\nsubprocess.run\nmultiprocessing.Pool\nthreading.Thread\n",
            Run(
                """
                import tools
                print(tools.quote("a b"))
                for function in tools.run, tools.pool, tools.Worker:
                    try: function()
                    except ImportError as error: print(error.name)
                """
            )
        );

    [Fact]
    public void A_library_that_imports_a_missing_package_fails_as_on_CPython() =>
        Assert.Equal("uncaught ModuleNotFoundError\n", Run("def load(): import needs_numpy\nload()"));

    [Fact]
    public void An_import_that_fails_in_every_run_is_an_error()
    {
        PythonScript script = PythonScript.Compile("import needs_numpy", find: Files.GetValueOrDefault);
        Assert.Equal("needs_numpy.py", Assert.Single(script.Errors).File);
    }

    /// <summary>Nepal changed from +05:30 to +05:45 at midnight on 1 January 1986.</summary>
    [Fact]
    public void A_library_can_read_time_zone_files_and_no_others() =>
        Assert.Equal(
            "b'TZif' (504901800,) b'+0545\\x00'\nuncaught FileNotFoundError\n",
            Run(
                """
                import struct, zones
                data = zones.read("Asia/Kathmandu")
                print(data[:4], struct.unpack_from(">l", data, 48), data[-6:])
                zones.read("../../../etc/passwd")
                """
            )
        );

    /// <summary>
    /// The first transition is the earliest that the format allows, and the type before it comes first.
    /// </summary>
    [Fact]
    public void A_time_zone_file_begins_with_local_mean_time() =>
        Assert.Equal(
            "(-2147483648,) True\n",
            Run(
                """
                import struct, zones
                data = zones.read("Europe/Berlin")
                print(struct.unpack_from(">l", data, 44), b"LMT\0CET" in data)
                """
            )
        );

    [Fact]
    public void A_library_can_exec_a_literal_in_its_top_level_code() =>
        Assert.Equal("uncaught KeyError\n", Run("import compat\ncompat.fail(KeyError())"));

    [Fact]
    public void A_string_is_not_taken_for_the_name_of_a_module() =>
        Assert.Equal("uncaught ModuleNotFoundError\n", Run("from loader import load\nload('plugins.first')"));

    [Fact]
    public void An_import_by_name_that_a_limit_aborted_runs_again()
    {
        PythonProgram program = PythonScript
            .Compile(
                """
                import importlib
                def load(hang):
                    global hangs
                    hangs = hang
                    return importlib.import_module("slow").value
                """,
                find: Files.GetValueOrDefault
            )
            .Start(new Limits { Fuel = 100_000 });
        Assert.Throws<LimitException>(() => program.Call<int>("load", true));
        Assert.Equal(7, program.Call<int>("load", false));
    }

    [Fact]
    public void Importing_the_script_does_not_run_it_again() =>
        Assert.Equal("once\n", Run("import __main__\nprint('once')"));

    private static string Run(string source) => ScriptRunner.Run(source, Files.GetValueOrDefault);
}
