using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Features.Archives;

/// <summary>Turns a tenant's events, their runs and its inbox into records.</summary>
internal sealed class LogRecords(EventExport log, CancellationToken cancellationToken)
{
    public async IAsyncEnumerable<ArchiveRecord> ReadEventsAsync()
    {
        await foreach (ExportedEvent one in ReadAllAsync<ExportedEvent>(log.ListEventsAsync).ConfigureAwait(false))
        {
            long at = ArchiveFormat.TimeOf(one.PublishedAt);
            if (one.Data is { } data)
            {
                yield return new()
                {
                    LoggedEvent = new() { Event = data.ToByteString(), PublishedAt = at },
                };
                continue;
            }
            var id = new ArchivedEventId
            {
                IdHash = one.Identity.IdHash,
                SourceHash = one.Identity.SourceHash,
                ContentHash = one.Identity.ContentHash,
                Webhook = one.Webhook ?? "",
                PublishedAt = at,
            };
            yield return new() { EventId = id };
        }
    }

    public IAsyncEnumerable<ArchiveRecord> ReadRunsAsync() =>
        ReadAllAsync<ExportedRun>(log.ListRunsAsync).Select(one => new ArchiveRecord { Run = ArchivedRun.Of(one.Run) });

    public async IAsyncEnumerable<ArchiveRecord> ReadDeliveriesAsync()
    {
        await foreach (InboxRow row in ReadAllAsync<InboxRow>(log.ListWaitingAsync).ConfigureAwait(false))
        {
            // Only an event that no longer waits can have been removed.
            if ((row.Payload ?? await log.FindDataAsync(row.Event).ConfigureAwait(false)) is not { } data)
                continue;
            var delivery = new ArchivedDelivery
            {
                Target = row.Target.Name,
                Function = row.Function,
                IsSerial = row.IsSerial,
                Key = row.Route.Key,
                Routing = row.Routing,
                Event = data.ToByteString(),
                PublishedAt = ArchiveFormat.TimeOf(row.PublishedAt),
            };
            if (row.PinnedVersion is { } version)
                delivery.PinnedVersion = version;
            yield return new() { Delivery = delivery };
        }
    }

    private IAsyncEnumerable<T> ReadAllAsync<T>(Func<T?, Task<IReadOnlyList<T>>> readAfter)
        where T : class => Paging.ReadAllAsync(pageSize: 1, readAfter, cancellationToken);
}
