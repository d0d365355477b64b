using Iridium.Node.Options;
using Iridium.Node.Programs;
using Iridium.Palladium;

namespace Iridium.Node.Tests.Programs;

public sealed class TestCommandTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly StringWriter _output = new();
    private readonly StringWriter _errors = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Each_test_has_a_machine_of_its_own_and_a_failure_shows_both_sides()
    {
        string path = _folder.File(
            "test_shop.py",
            """
            from shop import total
            calls = 0

            def test_total():
                global calls
                calls += 1
                assert total([1, 2]) == 3

            def test_alone():
                assert calls == 0

            def test_wrong():
                print("looking")
                assert [total([1, 2]), 5] == [4, 5], "the sum"

            async def test_waits():
                assert total([]) is None
            """
        );
        _folder.File("shop.py", "def total(prices): return sum(prices)\n");
        Assert.Equal(ExitCode.Stopped, Run(Path.GetDirectoryName(path)!));
        Assert.Equal("2 passed, 2 failed.\n", _errors.ToString());
        string text = _output.ToString();
        Assert.Contains("test_shop.py:14  AssertionError: the sum\n[3, 5] == [4, 5]\n  item 0: 3 != 4\n", text);
        Assert.Contains("Output:\nlooking\n", text);
        Assert.Contains("AssertionError: 0 is None\n", text);
        Assert.DoesNotContain("test_alone", text);
    }

    [Fact]
    public void Scripts_get_an_object_for_each_test()
    {
        string path = _folder.File("test_one.py", "def test_a(): pass\ndef test_b(): 1 / 0\n");
        Assert.Equal(ExitCode.Stopped, Run(path, json: true));
        string[] lines = _output.ToString().Split('\n');
        Assert.Contains("\"test\":\"test_a\",\"passed\":true,\"message\":null", lines[0]);
        Assert.Contains("\"passed\":false,\"message\":\"ZeroDivisionError: division by zero\"", lines[1]);
    }

    [Theory]
    [InlineData("test_bad.py", "def test_a(:\n", "SyntaxError")]
    [InlineData("test_bad.py", "1 / 0\n", "ZeroDivisionError")]
    [InlineData("other.py", "def test_a(): pass\n", "")]
    public void Tests_that_cannot_run_are_reported_with_their_own_exit_code(string name, string source, string reason)
    {
        _folder.File(name, source);
        Assert.Equal(ExitCode.NotAProgram, Run(_folder.Path));
        Assert.Contains(reason, _output.ToString());
        Assert.EndsWith(
            reason.Length > 0 ? "0 passed, 0 failed, 1 file not run.\n" : "in a file test_*.py.\n",
            _errors.ToString()
        );
    }

    [Theory]
    [InlineData("::test_a", "", "1 passed, 0 failed.")]
    [InlineData("::TestC", "", "0 passed, 1 failed.")]
    [InlineData("::test_z", "", "0 passed, 0 failed, 1 file not run.")]
    [InlineData("", "(_A or _d) and not ab", "1 passed, 1 failed, 1 deselected.")]
    [InlineData("", "zebra", "No test matches -k zebra.")]
    public void Tests_are_chosen_by_their_names(string test, string filter, string reported)
    {
        string path = _folder.File(
            "test_one.py",
            "def test_a(): pass\ndef test_ab(): pass\nclass TestC:\n def test_d(self): 1 / 0"
        );
        Run(path + test, filter: filter);
        Assert.Equal(reported + "\n", _errors.ToString());
    }

    [Fact]
    public void Tests_and_their_check_see_the_whole_project()
    {
        foreach (string name in new[] { "shop", "tests", ".venv" })
            Directory.CreateDirectory(Path.Combine(_folder.Path, name));
        _folder.File("shop/__init__.py", "net = 5");
        _folder.File("shop/unused.py", "from shop import net\nprint(net)");
        _folder.File(".venv/test_other.py", "not ours at all");
        _folder.File("conftest.py", "import pytest\n@pytest.fixture\ndef price(): return 4");
        _folder.File("tests/conftest.py", "import pytest\n@pytest.fixture\ndef price(price): return price + 1");
        _folder.File("tests/test_p.py", "from shop import net\ndef test_net(price): assert net == price");
        Run(_folder.Path);
        new CheckCommand(_output, _errors, json: false).Run([_folder.Path]);
        Assert.Equal("1 passed, 0 failed.\n5 programs, no errors.\n", $"{_output}{_errors}");
    }

    [Fact]
    public void Unsupported_code_in_an_imported_module_does_not_fail_the_check()
    {
        _folder.File("library.py", "def load(): return help(0)");
        string script = _folder.File("main.py", "import library\nlibrary.load()");
        Assert.Equal(ExitCode.Ok, new CheckCommand(_output, _errors, json: false).Run([script]));
        Assert.Contains("library.py:1:20: UnsupportedWarning: help()", _output.ToString());
        Assert.Equal("1 program, no errors, 1 warning.\n", _errors.ToString());
    }

    [Theory]
    [InlineData("publish('paid', subject='7')", false, true)]
    [InlineData("publish('paid', subject='7')", true, true)]
    [InlineData("send(instance('rules', '7').fail)", false, true)]
    [InlineData("with pytest.raises(Exception): instance('rules', '7').fail()", false, false)]
    public void A_failure_that_no_test_waits_for_fails_it(string statement, bool json, bool fails)
    {
        const string Rules = """
            from iridium import on
            def fail(): raise KeyError("tea")
            @on("paid", per="subject")
            def ship(event): fail()
            """;
        _folder.File("rules.py", Rules);
        string path = _folder.File(
            "test_rules.py",
            $"import pytest, rules\nfrom iridium import instance, publish, send\ndef test_it():\n    {statement}"
        );

        Assert.Equal(fails ? ExitCode.Stopped : ExitCode.Ok, Run(path, json));

        Assert.Matches(fails ? "(?s)failed in.*rules/7.*KeyError" : "^$", _output.ToString());
    }

    private ExitCode Run(string path, bool json = false, string filter = "") =>
        new TestCommand(_output, _errors, json, Limits.Default) { Filter = filter }.Run([path], CancellationToken.None);
}
