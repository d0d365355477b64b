using System.Globalization;
using FsCheck;
using FsCheck.Fluent;
using Iridium.Node.Shell;
using Iridium.Node.Terminal;

namespace Iridium.Node.Tests.Terminal;

public sealed class LineEditorTests
{
    private static readonly string[] Commands = ["!quit", "!history", "!program", "!ps"];

    private static CompletionWords Complete(string before) =>
        before.StartsWith('!')
            ? new CompletionWords(0, [.. Commands.Where(c => c.StartsWith(before, StringComparison.Ordinal))])
            : new CompletionWords(0, []);

    private static ShellState Press(string keys) => Press(new ShellState(80, 24, color: false, Complete), Keys(keys));

    /// <summary>Presses keys in a session that always prompts at once.</summary>
    private static ShellState Press(ShellState state, params IEnumerable<Keystroke> strokes)
    {
        foreach (Keystroke stroke in strokes)
        {
            if (state.View.Prompt is null)
                state.Prompt(">>> ");
            state.Press(stroke);
        }
        return state;
    }

    private static int Bells(ShellState state) => state.View.Output.ToString().Count(sent => sent == '\a');

    /// <summary>Walks the history up to its oldest line, and returns it from there.</summary>
    private static string[] HistoryOf(ShellState state)
    {
        Stack<string> lines = [];
        while (state.Line.Edit(new Keystroke(Key.Up)))
            lines.Push(state.Line.Text);
        return [.. lines];
    }

    /// <summary>Key names are in angle brackets, and everything else is typed: <c>ab&lt;Left&gt;c</c>.</summary>
    private static IEnumerable<Keystroke> Keys(string script)
    {
        for (int at = 0; at < script.Length; )
        {
            int end = script[at] == '<' ? script.IndexOf('>', at) : -1;
            if (end > 0 && Enum.TryParse(script[(at + 1)..end], out Key key))
            {
                yield return new Keystroke(key);
                at = end + 1;
                continue;
            }
            int length = StringInfo.GetNextTextElementLength(script, at);
            foreach (Keystroke typed in Keyboard.Typing(script.Substring(at, length)))
                yield return typed;
            at += length;
        }
    }

    private static string Shown(ShellState state) => state.Line.Text.Insert(state.Line.Cursor, "|");

    [Theory]
    [InlineData("load", "load|")]
    [InlineData("lod<Left>a", "loa|d")]
    [InlineData("abc<Left><Left><Backspace>", "|bc")]
    [InlineData("abc<Home><Delete>", "|bc")]
    [InlineData("abc<Home>x<End>y", "xabcy|")]
    [InlineData("one two<DeleteWord>", "one |")]
    [InlineData("one two  <DeleteWord>x", "one x|")]
    [InlineData("one two<WordLeft><WordLeft>x", "x|one two")]
    [InlineData("one two<Home><WordRight>x", "onex| two")]
    [InlineData("abcd<Left><Left><DeleteToEnd>", "ab|")]
    [InlineData("abcd<Left><Left><DeleteToStart>", "|cd")]
    [InlineData("abcd<Left><Left><DeleteToEnd><Home><PutBack>", "cd|ab")]
    [InlineData("ab<EndOfInput>", "ab|")]
    [InlineData("ab<Home><EndOfInput>", "|b")]
    [InlineData("load $0<Tab>#1", "load $0 #1|")]
    [InlineData("ab<Interrupt>", "|")]
    [InlineData("日本<Left>x", "日x|本")]
    [InlineData("e\u0301a<Left><Backspace>", "|a")]
    [InlineData("😀b<Home><Delete>", "|b")]
    public void Keys_edit_as_in_readline(string keys, string shown) => Assert.Equal(shown, Shown(Press(keys)));

    [Fact]
    public void Enter_submits_the_whole_line_wherever_the_cursor_is()
    {
        ShellState state = Press("hlt<Home><Enter>");
        Assert.Equal([new ScreenEvent.LineTyped("hlt")], state.Effects);
        Assert.Equal("", state.Line.Text);
        Assert.Equal(["hlt"], HistoryOf(state));
    }

    [Fact]
    public void History_is_walked_and_the_draft_comes_back()
    {
        ShellState state = Press("one<Enter>two<Enter>dra");
        Assert.Equal("two|", Shown(Press(state, Keys("<Up>"))));
        Assert.Equal("one|", Shown(Press(state, Keys("<Up>"))));
        Assert.Equal(0, Bells(state));
        Assert.Equal("one|", Shown(Press(state, Keys("<Up>"))));
        Assert.Equal(1, Bells(state));
        Assert.Equal("dra|", Shown(Press(state, Keys("<Down><Down>"))));
    }

    [Fact]
    public void Empty_and_repeated_lines_do_not_fill_the_history() =>
        Assert.Equal(["a", "b", "a"], HistoryOf(Press("a<Enter>a<Enter>   <Enter><Enter>b<Enter>a<Enter>")));

    [Fact]
    public void The_history_drops_its_oldest_lines()
    {
        string keys = string.Concat(Enumerable.Range(0, LineEditor.HistoryLines + 5).Select(n => $"{n}<Enter>"));
        string[] history = HistoryOf(Press(keys));
        Assert.Equal(LineEditor.HistoryLines, history.Length);
        Assert.Equal("5", history[0]);
    }

    [Theory]
    [InlineData("!q<Tab>", "!quit |")]
    [InlineData("!p<Tab>", "!p|")]
    [InlineData("!pr<Tab>", "!program |")]
    [InlineData("!zzz<Tab>", "!zzz|")]
    public void Tab_completes_commands(string keys, string shown) => Assert.Equal(shown, Shown(Press(keys)));

    [Fact]
    public void Tab_shows_the_choices_when_there_are_several() =>
        Assert.Contains("!program  !ps\r\n>>> !p", Press("!p<Tab>").View.Output.ToString());

    [Fact]
    public void Ctrl_d_ends_the_input_on_an_empty_line_only()
    {
        Assert.Equal([new ScreenEvent.InputEnded()], Press("<EndOfInput>").Effects);
        ShellState typing = Press("a<EndOfInput>");
        Assert.Empty(typing.Effects);
        Assert.Equal(1, Bells(typing));
    }

    [Theory]
    [InlineData("\e")]
    [InlineData("\u202E")]
    [InlineData("\u0085")]
    public void Control_characters_are_ignored(string text) => Assert.Equal("", Press(text).Line.Text);

    [Fact]
    public void A_line_has_a_limit()
    {
        string full = new('x', LineEditor.LineCharacters);
        ShellState state = Press(full + "y");
        Assert.Equal(full + "|", Shown(state));
        Assert.Equal(1, Bells(state));
    }

    /// <summary>For any keys, the cursor stays between characters, and no line is lost or invented.</summary>
    [Fact]
    public void The_cursor_never_stands_inside_a_character()
    {
        string[] pieces = ["a", " ", "日", "e", "\u0301", "😀", "👍🏽", "!", "p"];
        Gen<Keystroke> typed = Gen.Elements(pieces.SelectMany(Keyboard.Typing).ToArray());
        Gen<Keystroke> pressed = Gen.Elements(
            Enum.GetValues<Key>().Where(k => k != Key.Character).Select(k => new Keystroke(k)).ToArray()
        );
        Arbitrary<Keystroke[]> strokes = Gen.ArrayOf(Gen.Frequency((3, typed), (2, pressed))).ToArbitrary();
        Check.One(Config.QuickThrowOnFailure.WithMaxTest(500), Prop.ForAll(strokes, keys =>
            {
                ShellState state = Press("");
                foreach (Keystroke key in keys)
                {
                    LineEditor line = Press(state, key).Line;
                    int[] borders = [.. StringInfo.ParseCombiningCharacters(line.Text), line.Text.Length];
                    Assert.Contains(line.Cursor, borders);
                    if (key.Key is Key.Enter or Key.PastedBlankLine)
                        Assert.Equal("", line.Text);
                }
            }));
    }
}
