namespace Iridium.Actors;

/// <summary>A client that can publish many events in one transaction.</summary>
internal interface IEventBatchPublisher
{
    /// <summary>Publishes events in their order. It throws for the first that fails, and none overtakes that.</summary>
    /// <param name="receipts">
    /// An empty list, which gets the receipts in that order. After a failure, further events may have been published.
    /// </param>
    Task PublishAllAsync(
        IReadOnlyList<IridiumEvent> events,
        List<EventReceipt> receipts,
        CancellationToken cancellationToken
    );
}
