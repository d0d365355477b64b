using System.Text;
using Iridium.Palladium.Tests.Upgrades;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Code;

/// <summary>Modules that are compiled on import, and the limits of code that is compiled at run time.</summary>
public sealed class RunTimeCodeTests
{
    private const string Plugin = """
        class Plan:
            def price(self): return 10
        made = []
        """;

    private const string Service = """
        import importlib
        plans = []
        rules = []
        def add():
            plugin = importlib.import_module("plugins." + "basic")
            plans.append(plugin.Plan())
            plugin.made.append(1)
            rules.append(eval("(rate * n for n in range(10))", {"rate": 2}))
            return next(rules[0])
        def show():
            plugin = importlib.import_module("plugins." + "basic")
            return plans[0].price(), isinstance(plans[0], plugin.Plan), plugin.made, next(rules[0])
        """;

    [Fact]
    public void A_computed_name_is_imported_from_the_files() =>
        Assert.Equal(
            "first runs in /app/plugins/first.py\nZeroDivisionError\nModuleNotFoundError\nSyntaxError\n"
                + "ZeroDivisionError\nfirst runs in /app/plugins/first.py\n",
            Run(
                """
                import importlib, sys
                for name in "first", "first", "second", "third", "broken", "second":
                    try: importlib.import_module(f"plugins.{name}")
                    except Exception as error: print(type(error).__name__)
                importlib.reload(sys.modules["plugins.first"])
                """,
                ("plugins/first.py", "print('first runs in', __file__)"),
                ("plugins/second.py", "1 / 0"),
                ("plugins/broken.py", "not Python at all")
            )
        );

    [Fact]
    public void A_module_that_is_compiled_on_import_finds_its_package_and_the_whole_library() =>
        Assert.Equal(
            "3 Counter({'a': 2}) 1/2\n",
            Run(
                "import collections\ncollections.deque\nprint(*__import__('sh' + 'op.cart', fromlist=['x']).result)",
                ("shop/__init__.py", ""),
                ("shop/rates.py", "RATE = 3"),
                (
                    "shop/cart.py",
                    "from . import rates\nimport collections, fractions\n"
                        + "result = rates.RATE, collections.Counter('aa'), fractions.Fraction(1, 2)"
                )
            )
        );

    [Fact]
    public void A_package_can_be_larger_than_an_image()
    {
        string padding = $"# {new string('x', 600_000)}\n";
        (string, string)[] files =
        [
            ("big/__init__.py", "from .part0 import total"),
            .. Enumerable
                .Range(0, 4)
                .Select(n => ($"big/part{n}.py", $"{padding}from .part{n + 1} import total\ntotal += 1")),
            ("big/part4.py", "total = 0"),
        ];
        Assert.Equal("4\n", Run("from big import total\nprint(total)", files));
    }

    [Fact]
    public void An_error_in_a_module_of_a_package_matters_only_if_the_module_is_imported()
    {
        (string, string) old = ("shop/old.py", "print 'Python 2'");
        Assert.Equal(
            "1\n",
            Run("import shop\nprint(1)", ("shop/__init__.py", "if str is bytes: from . import old"), old)
        );
        Assert.Single(Compile("import shop", ("shop/__init__.py", "from . import old"), old).Errors);
    }

    [Fact]
    public void A_hook_that_a_submodule_installs_provides_modules_of_its_package() =>
        Assert.Equal(
            "shop.made\n",
            Run(
                "import shop.made\nprint(shop.made.__name__)",
                ("shop/__init__.py", "from . import hooks"),
                (
                    "shop/hooks.py",
                    """
                    import importlib.machinery, sys
                    class Finder:
                        def find_spec(self, name, path, target): return importlib.machinery.ModuleSpec(name, self)
                        def exec_module(self, module): pass
                    sys.meta_path.append(Finder())
                    """
                )
            )
        );

    [Fact]
    public void A_traceback_shows_the_lines_of_such_code()
    {
        PythonScript script = Compile(
            "exec(compile('import importlib\\nimportlib.import_module(\"la\" + \"te\")', 'made.py', 'exec'))",
            ("late.py", "count = 0\nprint(1 / count)")
        );
        string traceback = Assert.Throws<UncaughtException>(() => script.Start()).Traceback;
        Assert.Contains("made.py", traceback);
        Assert.Contains("print(1 / count)", traceback);
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Code_that_nothing_refers_to_is_released()
    {
        var program = new UpgradedProgram(
            """
            kept = [eval(f"lambda: {number}") for number in range(3)]
            def run():
                for number in range(12_000):
                    if number % 4000 == 0: kept.append(eval(f"lambda: ({number}, 'text')"))
                    assert eval(f"[part + {number} for part in (1, 2)]")[1] == number + 2
                return [function() for function in kept]
            """
        );
        Assert.Equal("[0, 1, 2, (0, 'text'), (4000, 'text'), (8000, 'text')]", program.Call("run"));
        Assert.InRange(program.Machine.Values.Program.Functions.Length, 0, 4000);
    }

    [Theory]
    [InlineData("while True: compile('1 + 2', '', 'eval')")]
    [InlineData("kept = []\nwhile True: kept.append(compile('a = b\\n' * 1000, '', 'exec'))")]
    [InlineData("compile('a = b\\n' * 200_000, '', 'exec')")]
    public void Endless_compiling_hits_a_limit(string source) =>
        Assert.Throws<LimitException>(() =>
            PythonScript.Compile(source).Start(new Limits { Memory = 4 << 20, Fuel = 20_000_000 })
        );

    [Fact]
    public void A_cached_compilation_costs_as_much_as_the_first()
    {
        VerifiedImage image = Compile("eval('1 + 2')\n__import__('la' + 'te')", ("late.py", "a = [1] * 3")).Verified;
        Assert.Equal(FuelOf(image), FuelOf(image));

        static long FuelOf(VerifiedImage image)
        {
            var machine = new PythonMachine(image);
            Assert.Equal(Stop.Halted, Interpreter.Instance.Run(machine, 10_000_000, []).Stop);
            return machine.FuelUsed;
        }
    }

    [Fact]
    public void An_upgrade_replaces_a_loaded_module_and_keeps_its_state_and_other_code()
    {
        var program = new UpgradedProgram(Service, files: FilesOf(("plugins/basic.py", Plugin)));
        Assert.Equal("0", program.Call("add"));
        program.Files = FilesOf(("plugins/basic.py", Plugin.Replace("10", "12")));
        program.Upgrade(Service);
        Assert.Equal("(12, True, [1], 2)", program.Call("show"));
        program.Files = FilesOf(("plugins/basic.py", Plugin.Replace("10", "14")));
        program.Upgrade(Service);
        Assert.Equal("(14, True, [1], 4)", program.Call("show"));
    }

    [Fact]
    public void An_upgrade_merges_a_module_that_only_the_new_top_level_code_loads()
    {
        var program = new UpgradedProgram("def show(): return 1", files: FilesOf(("plugins/basic.py", Plugin)));
        program.Upgrade("plan = __import__('plugins.' + 'basic').basic.Plan()\ndef show(): return plan.price()");
        Assert.Equal("10", program.Call("show"));
    }

    [Fact]
    public void A_module_that_read_a_written_file_on_import_is_upgraded()
    {
        const string Source = """
            import importlib
            def use():
                open("mode.txt", "a").write("fast")
                return importlib.import_module("sett" + "ings").TEXT, open("mode.txt").read()
            """;
        var program = new UpgradedProgram(Source, files: FilesOf(("settings.py", "TEXT = open('mode.txt').read()")));
        program.Call("use");
        program.Upgrade(Source + "\nadded = 1");
        Assert.Equal("('fast', 'fastfast')", program.Call("use"));
    }

    [Fact]
    public void An_upgrade_warns_about_kept_files_that_hide_those_of_the_new_version()
    {
        const string Source = "open('/tmp/conf', 'w').write('v1')\nopen('same', 'w')\ndef f(): open('rates.csv', 'w')";
        var program = new UpgradedProgram(Source);
        program.Call("f");
        program.Files = FilesOf(("rates.csv", "real"));
        string[] warnings = [.. program.Upgrade(Source.Replace("v1", "v2")).Warnings];
        Assert.Equal(["/app/rates.csv", "/tmp/conf"], warnings.Select(warning => warning.Split('\'')[1]).Order());
    }

    [Fact]
    public void Sources_are_found_among_written_files_and_in_the_search_path()
    {
        const string Source = """
            import importlib, sys
            open("made.py", "w").write("import bundled\nX = 1")
            sys.path.insert(0, "/app/vendor")
            made = importlib.import_module("ma" + "de")
            text = f"{made.X} {made.bundled.X} {made.__file__}"
            """;
        PythonProgram program = Compile(Source, ("vendor/bundled.py", "X = 2")).Start();
        Assert.Equal("1 2 /app/made.py", program.Get<string>("text"));
    }

    [Fact]
    public void A_source_is_decoded_as_it_declares()
    {
        byte[] declared = Encoding.Latin1.GetBytes("# coding: latin-1\nX = 'é'");
        var files = new ProgramFiles([FileBundle.Create([new("a.py", declared), new("b.py", declared.AsMemory(18))])]);
        PythonProgram program = PythonScript
            .Compile(
                """
                import a
                exec(open("a.py", "rb").read())
                try: import b
                except SyntaxError: text = a.X + X
                """,
                files: files
            )
            .Start();
        Assert.Equal("éé", program.Get<string>("text"));
    }

    [Fact]
    public void Deep_mounted_paths_and_huge_modules_allocate_little()
    {
        string folder = string.Concat(Enumerable.Repeat("a/", 490));
        PythonProgram program = Compile(
                $"""
                import os
                def look():
                    try: __import__("hu" + "ge")
                    except MemoryError: return len(os.listdir("{folder}"))
                """,
                [("huge.py", new string('#', 8 << 20)), .. Enumerable.Range(0, 100).Select(n => ($"{folder}{n}", ""))]
            )
            .Start(new Limits { Memory = 4 << 20 });
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(100, program.Call<int>("look"));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 8 << 20);
    }

    [Fact]
    public void An_upgrade_is_rejected_if_objects_lack_a_field_of_a_generated_initializer()
    {
        const string Source = """
            def define(*fields):
                body = "; ".join(f"self.{field} = {field}" for field in fields)
                exec(f"def __init__(self, {', '.join(fields)}): {body}", made := {})
                return made["__init__"]
            class Point:
                __init__ = define('a')
            points = []
            def add(): points.append(Point(1))
            """;
        var program = new UpgradedProgram(Source);
        program.Call("add");
        Assert.Contains("`b`", program.Reject(Source.Replace("define('a')", "define('a', 'b')")));
    }

    [Fact]
    public void The_time_of_a_data_file_changes_with_its_content()
    {
        const string Source = "import os\ndef time(): return os.path.getmtime('page')";
        var program = new UpgradedProgram(Source, files: FilesOf(("page", "v1")));
        string before = program.Call("time");
        program.Files = FilesOf(("page", "v2"));
        program.Upgrade(Source);
        Assert.NotEqual(before, program.Call("time"));
    }

    [Fact]
    public void A_snapshot_fits_no_image_with_other_files()
    {
        var first = new UpgradedProgram("x = 1", files: FilesOf(("page", "v1")));
        var second = new UpgradedProgram("x = 1", files: FilesOf(("page", "v2")));

        Assert.Equal(SnapshotError.Program, Snapshot.Restore(Snapshot.Take(first.Machine), second.Machine.Image).Error);
    }

    [Fact]
    public void A_script_is_upgraded_while_it_waits_in_such_code()
    {
        const string Source =
            "def shout(text): return text.upper()\n"
            + "if __name__ == '__main__': exec('for _ in 1, 2: print(shout(input()))')";
        var program = new UpgradedProgram(Source, isScript: true);
        program.Enter("a");
        program.Upgrade(Source.Replace("upper()", "upper() + '!'"));
        Assert.Equal("A\nB!\n", program.Enter("b"));
    }

    private static ProgramFiles FilesOf(params (string Path, string Text)[] files) =>
        new([
            FileBundle.Create(
                files.Select(file =>
                    KeyValuePair.Create(file.Path, (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(file.Text))
                )
            ),
        ]);

    private static PythonScript Compile(string source, params (string Path, string Text)[] files) =>
        PythonScript.Compile(source, files: FilesOf(files));

    /// <summary>Runs a script, and restores it from a snapshot after every slice.</summary>
    private static string Run(string source, params (string Path, string Text)[] files)
    {
        VerifiedImage image = Compile(source, files).Verified;
        var machine = new PythonMachine(image);
        List<VmEffect> effects = [];
        while (!Interpreter.Instance.Run(machine, 500, effects).Ended)
            machine = (PythonMachine)Snapshot.Restore(Snapshot.Take(machine), image).Machine!;
        return string.Concat(effects.OfType<VmEffect.Print>().Select(print => print.Text))
            + PythonTraceback.Of(machine);
    }
}
