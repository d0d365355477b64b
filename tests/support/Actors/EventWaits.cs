using Iridium.Actors;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Tests;

internal static class EventWaits
{
    /// <summary>Skips events until one matches.</summary>
    public static async Task<T> NextAsync<T>(this IAsyncEnumerator<NodeEvent> events, Func<T, bool>? condition = null)
    {
        while (await events.MoveNextAsync().AsTask().WaitAsync(TestNode.Patience))
            if (events.Current is T found && condition?.Invoke(found) != false)
                return found;
        throw new InvalidOperationException("The node has stopped.");
    }
}
