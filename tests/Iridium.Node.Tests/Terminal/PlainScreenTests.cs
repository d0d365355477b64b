using Iridium.Node.Shell;
using Iridium.Node.Terminal;
using Iridium.Node.Tests.Shell;
using Iridium.Node.Text;

namespace Iridium.Node.Tests.Terminal;

public sealed class PlainScreenTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>Simulates a session that replies to every line with <c>got …</c>.</summary>
    private static async Task<string> Transcript(string input, bool echo)
    {
        var output = new StringWriter();
        var screen = new PlainScreen(new StringReader(input), output, echo);
        screen.Write([ScreenLine.Of("Welcome", TextStyle.Good)]);
        screen.Start(effect =>
        {
            if (effect is ScreenEvent.LineTyped submit)
            {
                screen.Write([ScreenLine.Of("got " + submit.Line, TextStyle.Bad)]);
                screen.Prompt(">>> ");
            }
            else
            {
                screen.Close(0);
            }
        });
        screen.Prompt(">>> ");
        Assert.Equal(0, await screen.Closed.WaitAsync(Timeout));
        return output.ToString();
    }

    [Fact]
    public async Task A_transcript_reads_like_a_session_without_colours() =>
        Assert.Equal("Welcome\n>>> a\ngot a\n>>> b\ngot b\n", await Transcript("a\nb\n", echo: true));

    [Fact]
    public async Task A_terminal_that_shows_what_is_typed_gets_the_prompt_first() =>
        Assert.Equal("Welcome\n>>> got a\n>>> \n", await Transcript("a\n", echo: false));

    [Fact]
    public void A_daemon_prints_events_and_no_prompt()
    {
        var output = new StringWriter();
        var screen = new PlainScreen(input: null, output, echo: false);
        screen.Start(_ => Assert.Fail("A daemon has no input."));
        screen.Prompt(">>> ");
        screen.Write([ScreenLine.Of("node2 joined")]);
        Assert.Equal("node2 joined\n", output.ToString());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Lost_output_ends_a_session_and_not_a_daemon(bool hasInput)
    {
        var screen = new PlainScreen(hasInput ? TextReader.Null : null, new BrokenPipe(), echo: false);
        screen.Write([ScreenLine.Of("node2 joined")]);
        Assert.Equal(hasInput, screen.Closed.IsCompleted);
    }

    private sealed class BrokenPipe : StringWriter
    {
        public override void Flush() => throw new OutputLostException("Broken pipe", readerHasGone: true);
    }

    [Fact]
    public async Task A_last_line_without_a_terminator_counts() =>
        Assert.Equal("Welcome\n>>> a\ngot a\n", await Transcript("a", echo: true));

    [Fact]
    public async Task A_file_with_Windows_line_endings_is_read() =>
        Assert.Equal("Welcome\n>>> a\ngot a\n", await Transcript("\uFEFFa\r\n", echo: true));

    [Fact]
    public async Task A_line_that_is_too_long_is_not_run_in_part()
    {
        string text = await Transcript(new string('x', LineEditor.LineCharacters + 1) + "\nb\n", echo: true);
        Assert.Equal(
            $"Welcome\n>>> {new string('x', 40)}…\nNot run: a line has at most 4096 characters.\n>>> b\ngot b\n",
            text
        );
    }
}
