namespace Iridium.Actors;

/// <summary>A client that can publish many events in one transaction.</summary>
internal interface IEventBatchPublisher
{
    /// <summary>Publishes events in their order. It throws for the first that fails, and none overtakes that.</summary>
    /// <param name="receipts">An empty list, which gets a receipt for each event before that one.</param>
    Task PublishAllAsync(
        IReadOnlyList<IridiumEvent> events,
        List<EventReceipt> receipts,
        CancellationToken cancellationToken
    );
}
