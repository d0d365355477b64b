using Iridium.Node.Options;
using Iridium.Node.Programs;
using Iridium.Palladium;

namespace Iridium.Node.Tests.Programs;

public sealed class CheckCommandTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly StringWriter _output = new();
    private readonly StringWriter _errors = new();

    private sealed record Invoice(string Email);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void All_errors_of_all_programs_are_reported_and_none_is_run()
    {
        string good = _folder.File("good.py", "print('never')\n");
        string python = _folder.File("bad.py", "if True\n    pass\nx = = 1\n");
        string assembly = _folder.File("bad.iasm", ".data\n.code\nlod $0 #1\n");
        Assert.Equal(
            ExitCode.NotAProgram,
            new CheckCommand(_output, _errors, json: false).Run([good, python, assembly])
        );
        Assert.Contains("bad.py:1:8: SyntaxError: expected ':'", _output.ToString());
        Assert.Contains("bad.py:3:5: SyntaxError: invalid syntax", _output.ToString());
        Assert.Contains("bad.iasm:3:1", _output.ToString());
        Assert.DoesNotContain("never", _output.ToString());
        Assert.Equal("3 programs, 3 errors.\n", _errors.ToString());
    }

    [Fact]
    public void Events_are_checked_for_a_tenant_that_may_not_import_host()
    {
        var host = new HostFunctions();
        host.AddEvent("issued", typeof(Invoice));
        host.Copy(new Dictionary<string, string> { ["host"] = "it is not granted" }).WriteStubs(_folder.Path);

        new CheckCommand(_output, _errors, json: false).Run([
            _folder.File("rules.py", "from iridium import on\n@on('issued')\ndef see(event): print(event.data.emial)"),
            _folder.File("other.py", "import host"),
        ]);

        Assert.Contains("did you mean 'email'?", _output.ToString());
        Assert.Contains("No module named 'host'", _output.ToString());
    }

    [Fact]
    public void The_stub_of_an_extension_module_is_not_a_host_module()
    {
        Directory.CreateDirectory(Path.Combine(_folder.Path, "markup"));
        _folder.File("markup/__init__.py", "try: from ._speedups import escape\nexcept ImportError: escape = str\n");
        _folder.File("markup/_speedups.pyi", "def escape(text: str) -> str: ...\n");
        new CheckCommand(_output, _errors, json: false, allWarnings: true).Run([
            _folder.File("page.py", "import markup\nmarkup.escape('<')\n"),
        ]);
        Assert.Contains("No module named 'markup._speedups'", _output.ToString());
    }

    [Fact]
    public void Warnings_in_imported_packages_are_counted_except_in_json_and_in_the_named_package()
    {
        const string Guarded = "try: import ctypes\nexcept ImportError: ctypes = None\nprint(ctypes)\n";
        Directory.CreateDirectory(Path.Combine(_folder.Path, "vendor"));
        _folder.File("vendor/__init__.py", $"from . import part\n{Guarded}");
        _folder.File("vendor/part.py", Guarded);
        _folder.File("own.py", Guarded);
        string main = _folder.File("main.py", "import own, vendor\nprint(own, vendor)\n");

        new CheckCommand(_output, _errors, json: false).Run([main]);
        Assert.Matches(
            @"^\S*own.py:1:.*\n.*\n.*\npackage vendor: 2 warnings.*\n`iridium check --all-warnings .*\n$",
            _output.ToString()
        );
        Assert.Equal("1 program, no errors, 3 warnings.\n", _errors.ToString());

        new CheckCommand(_output, _errors, json: true).Run([main]);
        Assert.Contains("part.py\",\"line\":1", _output.ToString());
        new CheckCommand(_output, _errors, json: false).Run([Path.Combine(_folder.Path, "vendor")]);
        Assert.Contains("part.py:1:", _output.ToString());
    }

    [Fact]
    public void The_command_that_shows_all_warnings_names_the_same_packages()
    {
        string packages = Directory.CreateDirectory(Path.Combine(_folder.Path, "deps")).FullName;
        _folder.File("deps/vendor.py", "try: import ctypes\nexcept ImportError: ctypes = None\nprint(ctypes)\n");
        string main = _folder.File("main.py", "import vendor\nprint(vendor)\n");

        new CheckCommand(_output, _errors, json: false) { Dependencies = new() { Packages = [packages] } }.Run([main]);

        Assert.Contains($"`iridium check --all-warnings --packages {packages} {main}`", _output.ToString());
    }

    [Fact]
    public void Calls_of_the_host_are_checked_by_its_stubs()
    {
        string file = _folder.File("shop.py", "from host import charge\ncharge('ada')\n");
        new CheckCommand(TextWriter.Null, _errors, json: false).Run([file]);
        Assert.Contains("run `iridium stubs`", _errors.ToString());

        _folder.File("host.pyi", "def charge(customer: str, cents: int) -> str: ...\n");
        new CheckCommand(_output, _errors, json: false).Run([file]);
        Assert.Contains(
            "shop.py:2:1: TypeError: charge() missing 1 required positional argument: 'cents'",
            _output.ToString()
        );
    }

    [Fact]
    public void Statements_that_do_nothing_are_reported()
    {
        _folder.File(
            "idle.py",
            """
            async def save(): assert (1 > 2, "text")
            def other(save): save()
            class Shop:
                async def close(self):
                    await save()
                    save()
                    self.close()
            """
        );
        new CheckCommand(_output, _errors, json: false).Run([_folder.Path]);
        Assert.Contains("SyntaxWarning: assertion is always true", _output.ToString());
        Assert.Contains("idle.py:6:9: RuntimeWarning: coroutine 'save' is never awaited", _output.ToString());
        Assert.Equal("1 program, no errors, 3 warnings.\n", _errors.ToString());
    }

    [Fact]
    public void Json_output_has_one_object_for_each_error()
    {
        string file = _folder.File("bad.py", "if True\n    pass\n");
        new CheckCommand(_output, _errors, json: true).Run([file]);
        Assert.Equal(
            $$"""{"file":"{{file}}","line":1,"column":8,"kind":"SyntaxError","message":"expected ':'","hint":null}"""
                + "\n",
            _output.ToString()
        );
    }

    [Fact]
    public void A_missing_file_is_an_error() =>
        Assert.Equal(ExitCode.NotAProgram, new CheckCommand(_output, _errors, json: false).Run(["nowhere.py"]));

    [Fact]
    public void An_image_runs_as_its_source_does()
    {
        string source = _folder.File("hello.py", "print('hello')\n");
        Assert.Equal(ExitCode.Ok, BuildCommand.Run(source, image: null, isShown: false, _output, _errors));
        using var printed = new StringWriter();
        var run = new RunCommand(TextReader.Null, printed, _errors, json: false, isTerminal: false);
        Assert.Equal(ExitCode.Ok, run.Run(Path.ChangeExtension(source, ".pie"), [], default));
        Assert.Equal("hello\n", printed.ToString());
    }

    [Fact]
    public void A_listing_has_the_instructions_below_their_lines()
    {
        string source = _folder.File("hello.py", "word = 'hello'\nprint(word)\n");
        Assert.Equal(ExitCode.Ok, BuildCommand.Run(source, image: null, isShown: true, _output, _errors));
        Assert.Matches(
            @"1 \| word = 'hello'\n +\d+  const .*; 'hello'\n +\d+  setglobal .*; word\n(.*\n)* +2 \| print\(word\)\n",
            _output.ToString()
        );
    }
}
