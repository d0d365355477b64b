using System.IO.Compression;
using Iridium.Node.Options;
using Iridium.Node.Programs;
using Iridium.Palladium;

namespace Iridium.Node.Tests.Programs;

/// <summary>The options <c>--packages</c> and <c>--data</c>.</summary>
public sealed class DependencyTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly StringWriter _output = new();
    private readonly PythonDependencies _dependencies;

    public DependencyTests()
    {
        Write("deps/money/__init__.py", "import rounding\ndef load():\n    from units import cent");
        Write("deps/money/data/rates.txt", "19");
        Write("deps/money/.secret");
        Write("deps/money/_fast.cpython-313-x86_64-linux-gnu.so", "native");
        Write("deps/money/__pycache__/a.pyc");
        Write("deps/money-1.0.dist-info/METADATA", "Version: 1.0");
        Write("deps/rounding.py");
        Write("deps/unused/__init__.py");
        Write("deps/dataclasses.py", "raise ImportError('a backport')");
        Write("app/own/__init__.py");
        Write("app/own/page.html", "<p>");
        Write("app/plain/tool.py");
        Write("app/plain/notes.txt");
        Write("app/templates/a.txt", "hello");
        Write("app/templates/.env");
        Write("app/private.txt");
        string wheel = Path.Combine(_folder.Path, "units-1.0-py3-none-any.whl");
        using (ZipArchive archive = ZipFile.Open(wheel, ZipArchiveMode.Create))
        {
            foreach (
                string name in new[] { "units/__init__.py", "units-1.0.data/purelib/units/cent.py", "units/../x.py" }
            )
                archive.CreateEntry(name);
        }
        _dependencies = new()
        {
            Packages = [Path.Combine(_folder.Path, "deps"), wheel],
            Data = [Path.Combine(_folder.Path, "app/templates"), Write("elsewhere/rates.csv", "7")],
        };
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_copy_of_requests_is_carried_only_as_a_marker_for_the_warning()
    {
        Write("deps/requests/__init__.py", "import ssl");
        Write("deps/requests/adapters.py", "import ssl");

        Vm.Image.ProgramFiles files = _dependencies.Collect(Write("app/main.py", "import requests"));

        Assert.True(files.TryGetValue("requests/__init__.py", out ReadOnlyMemory<byte> marker) && marker.IsEmpty);
        Assert.False(files.TryGetValue("requests/adapters.py", out _));
    }

    [Fact]
    public void Packages_are_carried_with_their_data_and_nothing_private_is()
    {
        string main = Write("app/main.py", "import dataclasses, money as m; import own\nif m: from plain import tool");
        File.CreateSymbolicLink(Path.Combine(_folder.Path, "app/own/link.txt"), "../templates/.env");

        Vm.Image.ProgramFiles files = _dependencies.Collect(main);

        Assert.Equal(
            [
                "money-1.0.dist-info/METADATA",
                "money/__init__.py",
                "money/_fast.cpython-313-x86_64-linux-gnu.so",
                "money/data/rates.txt",
                "own/__init__.py",
                "own/page.html",
                "plain/tool.py",
                "rates.csv",
                "rounding.py",
                "templates/a.txt",
                "units/__init__.py",
                "units/cent.py",
                "unused/__init__.py",
            ],
            files.Paths.ToArray()
        );
        Assert.True(files.TryGetValue("money/_fast.cpython-313-x86_64-linux-gnu.so", out ReadOnlyMemory<byte> native));
        Assert.True(native.IsEmpty);
    }

    [Fact]
    public void All_named_packages_are_carried_however_large_they_are()
    {
        Write("deps/unused/large.txt", new string('x', 17 << 20));
        Write("deps/speedups.cpython-313-x86_64-linux-gnu.so", "native");

        Vm.Image.ProgramFiles files = _dependencies.Collect(Write("app/main.py", "import money"));

        Assert.Contains("unused/large.txt", files.Paths.ToArray());
        Assert.Contains("speedups.cpython-313-x86_64-linux-gnu.so", files.Paths.ToArray());
    }

    [Theory]
    [InlineData("importlib.import_module('money.' + name)", false)]
    [InlineData("importlib.import_module(name)", true)]
    [InlineData("__import__(f'{name}')", true)]
    public void A_computed_import_carries_what_it_could_name_beside_the_script(string source, bool hasAll)
    {
        Vm.Image.ProgramFiles files = _dependencies.Collect(Write("app/main.py", source));

        Assert.Equal(hasAll, files.Paths.Contains("own/__init__.py"));
        Assert.DoesNotContain("plain/tool.py", files.Paths.ToArray());
    }

    [Theory]
    [InlineData("def legacy(): return unicode", "import portable", true)]
    [InlineData("def legacy(): assert (1, 2)", "import portable", true)]
    [InlineData("import ctypes, _json", "import portable", true)]
    [InlineData("def later(): import nosuch", "import portable", true)]
    [InlineData("import nosuch", "import portable", false)]
    [InlineData("from nosuch import zeros", "import portable", false)]
    [InlineData("", "import nosuch", false)]
    [InlineData("", "from portable import nosuch", false)]
    [InlineData("from money import *", "from portable import load", true)]
    [InlineData("from money import *", "from portable import nosuch", false)]
    public void Check_passes_exactly_if_the_program_runs(string package, string source, bool runs)
    {
        Write("deps/portable/__init__.py", package);
        string main = Write("app/main.py", source);

        ExitCode check = new CheckCommand(_output, _output, json: false) { Dependencies = _dependencies }.Run([main]);
        ExitCode run = Run(main, _dependencies);

        Assert.True(runs == (check == ExitCode.Ok), _output.ToString());
        Assert.True(runs == (run == ExitCode.Ok), _output.ToString());
    }

    [Fact]
    public void Run_check_and_test_find_packages_and_data()
    {
        string main = Write(
            "app/test_main.py",
            """
            import money
            from pathlib import Path
            def test_files(tmp_path):
                money.load()
                assert Path("templates/a.txt").read_text() + open("money/data/rates.txt").read() == "hello19"
            test_files(None)
            """
        );

        ExitCode[] codes =
        [
            Run(main, _dependencies),
            new CheckCommand(_output, _output, json: false) { Dependencies = _dependencies }.Run([main]),
            new TestCommand(_output, _output, false, Limits.Default) { Dependencies = _dependencies }.Run(
                [main],
                default
            ),
        ];

        Assert.True(codes.All(code => code == ExitCode.Ok), _output.ToString());
        Assert.Equal(ExitCode.NotAProgram, Run(main, PythonDependencies.None));
    }

    [Theory]
    [InlineData("import money._fast\nmoney._fast.round()")]
    [InlineData("try: import money._fast\nexcept ImportError as error: print(error)")]
    [InlineData("import importlib\nimportlib.import_module('money._fast')")]
    public void Importing_native_code_says_why_it_fails(string source)
    {
        Run(Write("app/main.py", source), _dependencies);

        Assert.Contains("it is native code", _output.ToString());
    }

    [Theory]
    [InlineData("nowhere", "There is no wheel or folder of packages")]
    [InlineData("deps/rounding.py", "is not a wheel")]
    public void A_wrong_path_is_explained(string path, string message)
    {
        var dependencies = new PythonDependencies { Packages = [Path.Combine(_folder.Path, path)] };

        Assert.Equal(ExitCode.NotAProgram, Run(Write("app/main.py"), dependencies));
        Assert.Contains(message, _output.ToString());
    }

    [Fact]
    public void Wheels_that_share_a_package_each_add_their_modules()
    {
        const string Marker = "__path__ = __import__('pkgutil').extend_path(__path__, __name__)";
        string[] wheels =
        [
            Wheel("acme_a-1.0", ("acme/__init__.py", ""), ("acme/a.py", "X = 1")),
            Wheel("acme_b-1.0", ("acme/__init__.py", Marker), ("acme/b.py", "X = 2")),
            Wheel("acme_c-1.0", ("acme/c.py", "X = 3")),
        ];

        Run(Write("app/main.py", "from acme import a, b, c\nprint(a.X, b.X, c.X)"), new() { Packages = wheels });

        Assert.Equal("1 2 3", _output.ToString().Trim());
    }

    [Theory]
    [InlineData("Tax_Rules-2.0", "'tax.rules-1.0-py3-none-any.whl' and 'Tax_Rules-2.0-py3-none-any.whl' are two")]
    [InlineData("other-1.0", "have different contents for 'tax/__init__.py'")]
    public void Wheels_of_which_only_one_can_be_used_are_an_error(string second, string message)
    {
        string[] wheels =
        [
            Wheel("tax.rules-1.0", ("tax/__init__.py", "X = 1")),
            Wheel(second, ("tax/__init__.py", "X = 2")),
        ];

        Assert.Equal(ExitCode.NotAProgram, Run(Write("app/main.py", "import tax"), new() { Packages = wheels }));
        Assert.Contains(message, _output.ToString());
    }

    [Fact]
    public void A_wheel_and_an_installed_package_of_another_version_are_an_error()
    {
        string[] packages = [Path.Combine(_folder.Path, "deps"), Wheel("Money-2.0", ("money.py", ""))];

        Assert.Equal(ExitCode.NotAProgram, Run(Write("app/main.py", "import money"), new() { Packages = packages }));
        Assert.Contains("money-1.0.dist-info' and 'Money-2.0-py3-none-any.whl' are two versions", _output.ToString());
    }

    private string Wheel(string release, params (string Path, string Text)[] files)
    {
        string wheel = Path.Combine(_folder.Path, $"{release}-py3-none-any.whl");
        using ZipArchive archive = ZipFile.Open(wheel, ZipArchiveMode.Create);
        foreach ((string path, string text) in files)
        {
            using var writer = new StreamWriter(archive.CreateEntry(path).Open());
            writer.Write(text);
        }
        return wheel;
    }

    private ExitCode Run(string main, PythonDependencies dependencies) =>
        new RunCommand(TextReader.Null, _output, _output, false, false) { Dependencies = dependencies }.Run(
            main,
            [],
            default
        );

    private string Write(string name, string text = "")
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_folder.Path, name))!);
        return _folder.File(name, text);
    }
}
