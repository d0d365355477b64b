using Iridium.Actors;
using Iridium.Dashboard.Web;

namespace Iridium.Node.Tests.Dashboard;

public sealed class BackgroundReadsTests
{
    private readonly BackgroundReads _reads = new();
    private readonly ProgramDescription _program = new() { Id = ProgramId.Parse("acme", "slow") };

    [Fact]
    public async Task A_slow_read_does_not_hold_up_a_page_and_a_later_page_gets_its_result()
    {
        (var slow, var next) = (new TaskCompletionSource<string>(), new TaskCompletionSource<string>());

        Assert.Null(await ReadAsync(slow.Task));
        Assert.Null(await ReadAsync(Task.FromResult("a second replay")));
        slow.SetResult("timeline");

        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        string? result;
        while ((result = await ReadAsync(next.Task)) is null)
            deadline.Token.ThrowIfCancellationRequested();
        Assert.Equal("timeline", result);
    }

    private Task<string?> ReadAsync(Task<string> replay) => _reads.ReadAsync(_program, "timeline", _ => replay);
}
