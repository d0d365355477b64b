using Iridium.Node.Tests.Client;

namespace Iridium.Node.Tests;

/// <summary>Waits for a state that nothing announces.</summary>
internal static class Poll
{
    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var patience = new CancellationTokenSource(Daemon.Patience);
        using var polls = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!await condition())
            await polls.WaitForNextTickAsync(patience.Token);
    }
}
