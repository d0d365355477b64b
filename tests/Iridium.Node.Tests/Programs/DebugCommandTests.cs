using Iridium.Node.Options;
using Iridium.Node.Programs;

namespace Iridium.Node.Tests.Programs;

public sealed class DebugCommandTests : IDisposable
{
    private const string Loop = """
        .data
        hi: .asciiz 'hi'
        .code
        load $0 #3
        again: dec $0
        prts @hi
        neq $0 $1
        djmpe @again
        hlt
        """;

    private readonly TemporaryFolder _folder = new();
    private readonly StringWriter _output = new();
    private readonly StringWriter _errors = new();

    public void Dispose() => _folder.Dispose();

    private ExitCode Debug(string program, params string[] commands) =>
        new DebugCommand(ConsoleOf(new StringReader(string.Join('\n', commands)))).Run(
            _folder.File("p.iasm", program),
            []
        );

    private string[] Lines => _output.ToString().Replace(_folder.Path + "/", "").Split('\n');

    [Fact]
    public void A_step_runs_one_instruction_and_shows_the_next_with_its_line()
    {
        Assert.Equal(ExitCode.Ok, Debug(Loop, "step", "registers", "step 2"));
        Assert.Equal(
            ["71: load $0 #3  (p.iasm:4)", "75: dec $0  (p.iasm:5)", "  $0=3", "hi", "83: neq $0 $1  (p.iasm:7)", ""],
            Lines
        );
    }

    [Fact]
    public void It_runs_to_a_breakpoint_at_a_label_again_and_again_and_then_to_the_end()
    {
        Debug(Loop, "break again", "continue", "continue", "c", "delete @again", "c", "c");
        Assert.Equal(
            [
                "71: load $0 #3  (p.iasm:4)",
                "Stops before 75: dec $0  (p.iasm:5).",
                "75: dec $0  (p.iasm:5)",
                "hi",
                "75: dec $0  (p.iasm:5)",
                "hi",
                "75: dec $0  (p.iasm:5)",
                "hi",
                "The program stopped with code 0.",
                "",
            ],
            Lines
        );
        Assert.Equal("the program stopped with code 0; `restart` runs it again\n", _errors.ToString());
    }

    [Fact]
    public void The_trace_shows_what_each_instruction_changed_and_the_listing_where_it_stands()
    {
        Debug(Loop, "break 83", "continue", "trace", "list", "break");
        Assert.Contains(Lines, line => line.Contains("load $0 #3") && line.Contains("$0=3"));
        Assert.Contains(Lines, line => line.Contains("dec $0") && line.Contains("$0=2"));
        Assert.Contains(Lines, line => line.Contains('>') && line.Contains('*') && line.Contains("neq $0 $1"));
    }

    [Fact]
    public void A_crash_is_reported_with_its_position_in_the_source()
    {
        Debug(".data\n.code\nload $0 #1\ndiv $0 $1 $2\nhlt", "continue", "restart", "step");
        Assert.Contains(Lines, line => line.Contains("division by zero"));
        Assert.Contains(Lines, line => line.Contains("(p.iasm:4)"));
        Assert.Equal("72: div $0 $1 $2  (p.iasm:4)", Lines[^2]);
    }

    [Theory]
    [InlineData("stap", "did you mean step?")]
    [InlineData("step -1", "is not a number of instructions")]
    [InlineData("break agian", "did you mean again?")]
    [InlineData("break 76", "no instruction starts at 76")]
    [InlineData("delete 75", "there is no breakpoint at 75")]
    [InlineData("delete", "specify a breakpoint")]
    [InlineData("rep", "")]
    public void A_wrong_command_is_explained_and_the_session_continues(string command, string reason)
    {
        Assert.Equal(ExitCode.Ok, Debug(Loop, command, "step"));
        Assert.Contains(reason, _errors.ToString());
        Assert.Equal("75: dec $0  (p.iasm:5)", Lines[^2]);
    }

    [Fact]
    public void An_invalid_image_is_rejected()
    {
        Assert.Equal(ExitCode.NotAProgram, Debug("lod $0 #1"));
        Assert.Contains("p.iasm:1:1", _errors.ToString());
    }

    [Fact]
    public async Task A_Python_script_is_recorded_and_opens_at_the_line_that_raised()
    {
        string path = _folder.File(
            "p.py",
            "def half(n):\n    m = n // 2\n    m -= 7\n    return n / m\nprint(half(int(input())))"
        );
        var commands = new StringReader(
            "14\nvariables\nlast m\nwhere\nbreak p.py:2\nreverse\nnext\nlist\ntimeline\nlsat"
        );

        Assert.Equal(ExitCode.Ok, await new RecordedDebugCommand(ConsoleOf(commands)).RunAsync(path, []));

        Assert.Matches(
            @"(?s)ZeroDivisionError.*\d+: p.py:4  return n / m\nn = 14\nm = 0\nm is changed by this line: 7 -> 0\n\d+: p.py:3  m -= 7\n"
                + @"  p.py:5 in <module>\n  p.py:3 in half\nStops before p.py:2.\n\d+: p.py:2 .*\n  \*   2      m = n // 2\n=>    3 .*input -> 14\n.*raised ZeroDivisionError.*did you mean",
            string.Join('\n', Lines)
        );
    }

    [Fact]
    public void Python_stops_at_functions_and_lines_and_shows_its_variables()
    {
        string path = _folder.File("p.py", "def half(n):\n    m = n // 2\n    return m / 0\nhalf(14)");
        var commands = new StringReader("break half\nbreak p.py:3\nc\nr\nc\nr\ntrace\nlist\nc");
        new DebugCommand(ConsoleOf(commands)).Run(path, []);
        Assert.Equal("", _errors.ToString());
        Assert.Matches(
            @"(?s)\(p.py:2\)\n  n = 14\n.*\(p.py:3\)\n  n = 14\n  m = 7\n.*floordiv .* \$1=7\n"
                + @".*return m / 0\n=>\*.*p.py:3  ZeroDivisionError",
            string.Join('\n', Lines)
        );
    }

    private DebugConsole ConsoleOf(TextReader input) =>
        new(new ConsoleHost(new(input), _output, _errors, isTerminal: false), prompts: false);
}
