using System.Text.Json;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;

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
            ?? throw new ArgumentException("That event is no longer kept. Choose another.");
        return await SendAsync(_ => StoredEvent.Parser.ParseFrom(whole)).ConfigureAwait(false);
    }

    /// <summary>Runs a scheduled function. Its schedule keeps its times, and its <c>overlap</c> applies.</summary>
    public Task<string> RunNowAsync(string function) => SendAsync(now => StoredEvent.OfOccurrence(name, function, now));

    private async Task<string> SendAsync(Func<DateTimeOffset, StoredEvent> make)
    {
        (NodeServices node, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        StoredEvent test = make(node.Clock.Now);
        var enabled = await store
            .Database.ReadAsync(tenant, read =>
                ValueTask.FromResult(EventRouter.ReadSubscribers(read, TenantTable.IdOf(tenant), name))
            )
            .ConfigureAwait(false);
        // This comes before the event gets its address, because one that was for another deployment stays so.
        if (EventNames.IsAsk(test.Type) || enabled.Rows.SingleOrDefault()?.Route(test, salt: 0) is not [var route, ..])
            throw new ArgumentException($"'{name}' is turned off, or does not handle this event. Nothing was sent.");
        test.Id = $"test-{Guid.NewGuid():N}";
        (test.Deployment, test.Depth, test.Cause, test.TraceParent) = (name, 0, "", "");
        CallAdmission.TakeCall(node.Tenants[tenant]);
        if (
            test.IsOccurrence
            && !await store
                .Schedules.TryAdmitAsync(tenant, name, route.Function, test.Id, node.Clock.Now)
                .ConfigureAwait(false)
        )
            throw new ArgumentException("An earlier run of this schedule has not ended. Try again when it has.");
        Task publishing = node.Publisher.PublishAsync(tenant, test, cancellationToken);
        await context
            .Audit.RecordAsync(tenant, $"send the event {test.Id} to {name}", publishing)
            .ConfigureAwait(false);
        return test.Id;
    }
}
