using Iridium.Actors.Engine.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Features.PendingCalls;

/// <summary>Tells the application's subscribers about new pending calls. It is thread-safe.</summary>
/// <param name="subscribers">They are created on first use, because they can depend on the node's client.</param>
internal sealed class PendingCallNotifier(
    Lazy<IPendingCallSubscriber[]> subscribers,
    TimeSpan timeout,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>Waits for all subscribers. The task never fails.</summary>
    public Task NotifyAsync(PendingCall call) =>
        Task.WhenAll(subscribers.Value.Select(subscriber => NotifyAsync(subscriber, call)));

    private async Task NotifyAsync(IPendingCallSubscriber subscriber, PendingCall call)
    {
        using var patience = new CancellationTokenSource(timeout, time);
        try
        {
            await subscriber.OnPendingAsync(call, patience.Token).WaitAsync(patience.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            logger.OperationFailed(failure, $"Telling {subscriber.GetType().Name} about the pending call {call.Id}");
        }
    }
}
