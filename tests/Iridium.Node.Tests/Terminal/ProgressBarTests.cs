using Iridium.Node.Terminal;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Node.Tests.Terminal;

public sealed class ProgressBarTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly StringWriter _written = new() { NewLine = "\n" };

    public void Dispose() => _written.Dispose();

    [Fact]
    public void A_terminal_gets_one_line_that_is_redrawn_and_erased()
    {
        using (var bar = new ProgressBar(_written, 60, _time, "Deleting", "programs"))
        {
            bar.Report(0, 2000);
            bar.Report(1, 2000);
            _time.Advance(TimeSpan.FromSeconds(4));
            bar.Report(1000, 2000);
        }
        Assert.Equal(
            "\rDeleting [----------------------------] 0 of 2,000 programs\e[K"
                + "\rDeleting [#######-------] 1,000 of 2,000 programs, 4 s left\e[K\r\e[K",
            _written.ToString()
        );
    }

    [Theory]
    [InlineData(38, "Deleting: 5 of 10 programs")]
    [InlineData(20, "5 of 10 programs")]
    [InlineData(8, "5 of 10")]
    public void The_line_never_wraps(int columns, string expected)
    {
        using var bar = new ProgressBar(_written, columns, _time, "Deleting", "programs");
        bar.Report(5, 10);
        Assert.Equal($"\r{expected}\e[K", _written.ToString());
    }

    [Fact]
    public void A_pipe_gets_a_plain_line_every_five_seconds()
    {
        using (var bar = new ProgressBar(_written, null, _time, "Exporting", "programs"))
        {
            for (int second = 0; second < 12; second++)
            {
                bar.Report(second * 100, total: 0);
                _time.Advance(TimeSpan.FromSeconds(1));
            }
        }
        Assert.Equal("Exporting: 500 programs\nExporting: 1,000 programs\n", _written.ToString());
    }
}
