using System.Text.Json;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Schedules;

namespace Iridium.Actors.Features.Backtests;

/// <summary>Gives one deployment an event that has not really happened. Unlike a backtest, it has effects.</summary>
/// <remarks>
/// The event can have a reserved type and source, so the caller must be allowed to deploy: whoever can replace a
/// handler gains nothing by deceiving it. Each method returns the id of the event, which is new.
/// </remarks>
internal sealed class TestSender(string tenant, string name, ClientContext context, CancellationToken cancellationToken)
{
    /// <summary>Sends a sample, whose data is an empty object if the application has not declared it.</summary>
    public Task<string> SendSampleAsync(string type)
    {
        bool isDeclared = EventNames.IsSystem(type) || context.Host.DataTypeOf(type) is not null;
        JsonElement? data = isDeclared ? null : JsonElement.Parse("{}");
        return SendAsync(now => new SampleEvents(tenant, name, context).Make(type, data, now).Event);
    }

    public async Task<string> SendCopyAsync(long number)
    {
        byte[] whole = await new IridiumEvents(tenant, context)
            .ReadAsync(number, cancellationToken)
            .ConfigureAwait(false)
            ?? throw NotKept();
        return await SendAsync(_ => StoredEvent.Parser.ParseFrom(whole), number).ConfigureAwait(false);
    }

    /// <summary>Runs a scheduled function. Its schedule keeps its times, and its <c>overlap</c> applies.</summary>
    public Task<string> RunNowAsync(string function) => SendAsync(now => StoredEvent.OfOccurrence(name, function, now));

    private static ArgumentException NotKept() => new("That event is no longer kept. Choose another.");

    /// <param name="original">The number of the event that is copied.</param>
    private async Task<string> SendAsync(Func<DateTimeOffset, StoredEvent> make, long? original = null)
    {
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Tenant owner = await node.Tenants.GetAsync(tenant).ConfigureAwait(false);
        DateTimeOffset now = node.Clock.Now;
        StoredEvent test = make(now);
        // One that was for another deployment stays so, and finds no handler.
        test.Deployment = test.Deployment is "" ? name : test.Deployment;
        (test.Id, test.Depth, test.Cause, test.TraceParent) = ($"test-{Guid.NewGuid():N}", 0, "", "");
        CallAdmission.TakeCall(owner);
        await EventPublisher.RequireRoomAsync(store, owner, test).ConfigureAwait(false);
        long latestDeletion = store.Database.LatestDeletion.Value ?? 0;
        Task<Publication> storing = store.Database.WriteAsync(tenant, "publish", StoreAsync);
        Publication publication = await context
            .Audit.RecordAsync(tenant, $"send the event {test.Id} to {name}", storing)
            .ConfigureAwait(false);
        node.Publisher.Deliver(store, owner, test, publication, latestDeletion);
        return test.Id;

        // The tenant's lock keeps an erasure, or another occurrence, from coming between a check and the event.
        async ValueTask<Publication> StoreAsync(SqlTransaction transaction)
        {
            long id = await TenantTable.LockAsync(transaction, tenant) ?? 0;
            SqlQuery<Subscriber> enabled = EventRouter.ReadSubscribers(transaction, $"{id}", name);
            await PauseTable.RequireNoTransferAsync(transaction, tenant);
            long salt = node.Environment.NewAscendingId();
            var addressees = enabled
                .Rows.SelectMany(one => one.Route(test, salt), (one, route) => new Events.Addressee(route, one))
                .ToArray();
            if (EventNames.IsAsk(test.Type) || addressees is not [var first, ..])
                throw new ArgumentException(
                    $"'{name}' is turned off, or does not handle this event. Nothing was sent."
                );
            SqlText isKept = $"SELECT data IS NOT NULL FROM iridium_event WHERE tenant = {id} AND number = {original}";
            if (original is not null && !await transaction.FindAsync<bool>(isKept))
                throw NotKept();
            if (test.IsOccurrence && !await ScheduleTable.TryAdmitAsync(transaction, id, first.Route, test.Id, now))
                throw new ArgumentException("An earlier run of this schedule has not ended. Try again when it has.");
            return new EventAppender(store.Events, transaction, tenant, id, now).Store(new(test, addressees));
        }
    }
}
