using Iridium.Node.Terminal;

namespace Iridium.Node.Tests.Terminal;

public sealed class LineReaderTests
{
    [Fact]
    public void Enter_ends_a_line_whatever_the_terminal_sends_for_it()
    {
        var reader = new LineReader(new StringReader("one\rtwo\r\nthree\nfour"));
        Assert.Equal(["one", "two", "three", "four"], Enumerable.Range(0, 4).Select(_ => reader.Read(100).Text));
        Assert.True(reader.Read(100).IsEnd);
    }

    [Fact]
    public void An_empty_line_does_not_end_the_input()
    {
        var reader = new LineReader(new StringReader("\r\n\n"));
        Assert.Equal(new LineRead("", false, false), reader.Read(100));
        Assert.Equal(new LineRead("", false, false), reader.Read(100));
        Assert.True(reader.Read(100).IsEnd);
    }

    [Fact]
    public void Input_over_the_limit_is_discarded()
    {
        var reader = new LineReader(new StringReader("123456\n7"));
        Assert.Equal(new LineRead("123", true, false), reader.Read(3));
        Assert.Equal(new LineRead("7", false, false), reader.Read(3));
    }

    [Fact]
    public void A_canceled_read_leaves_its_line_for_the_next()
    {
        using var interrupted = new CancellationTokenSource();
        using var typed = new SlowReader(hesitates: interrupted.Cancel);
        var reader = new LineReader(typed);
        typed.Type("la");
        Assert.Throws<OperationCanceledException>(() => reader.Read(100, interrupted.Token));
        typed.Type("te\n");
        Assert.Equal("late", reader.Read(100).Text);
    }

    /// <summary>A keyboard that the test controls.</summary>
    private sealed class SlowReader(Action hesitates) : TextReader
    {
        private readonly System.Collections.Concurrent.BlockingCollection<char> _typed = [];

        public void Type(string text)
        {
            foreach (char character in text)
                _typed.Add(character);
        }

        public override int Read(char[] buffer, int index, int count)
        {
            if (_typed.Count == 0)
                hesitates();
            buffer[index] = _typed.Take();
            return 1;
        }

        protected override void Dispose(bool disposing) => _typed.Dispose();
    }
}
