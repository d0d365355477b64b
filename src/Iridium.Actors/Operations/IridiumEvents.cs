using Iridium.Actors.Diagnostics;
using Iridium.Actors.Node;
using Iridium.Actors.Store;
using Iridium.Palladium.Exchange;

namespace Iridium.Actors.Operations;

/// <summary>Publishes, lists and discards the events of one tenant.</summary>
internal sealed class IridiumEvents(string tenant, ClientContext context)
{
    public async Task<string> PublishAsync(IridiumEvent published, CancellationToken cancellationToken)
    {
        StoredEvent stored = ToStored(published, out string? mismatch);
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        stored.At = published.Time ?? node.Clock.Now;
        CallAdmission.TakeCall(node.Tenants[tenant]);
        await node.Publisher.PublishAsync(tenant, stored, cancellationToken).ConfigureAwait(false);
        if (mismatch is not null && node.Tenants[tenant].Log.Admits(node.Logger, tenant, mismatch))
            node.Logger.EventMismatch(published.Type, tenant, Log.Escape(mismatch));
        return published.Id;
    }

    /// <summary>Validates an event, and converts all but its time.</summary>
    /// <param name="mismatch">How its data differs from the declared type, if it does.</param>
    public StoredEvent ToStored(IridiumEvent published, out string? mismatch)
    {
        byte[]? json = IridiumEvent.ValidateAndSerialize(published);
        context.CheckSize("The event's data is", json?.Length ?? ((byte[])published.Data!).Length);
        var stored = new StoredEvent
        {
            Type = published.Type,
            Id = published.Id,
            Source = published.Source,
            Subject = published.Subject ?? "",
            Depth = published.Depth,
        };
        object? data = published.Data as byte[];
        mismatch = null;
        if (json is not null && context.Host.DataTypeOf(published.Type) is { } declared)
            data = DeclaredData.Read(json, declared, out mismatch);
        if (data is not null)
            stored.Value = DataWriter.ToBytes(context.Host.Reader.Read(HostHeap.Create(), data)).ToByteString();
        else
            stored.Json = json!.ToByteString();
        return stored;
    }

    public IAsyncEnumerable<WaitingEvent> ListAsync(EventQuery query, CancellationToken cancellationToken)
    {
        query = Validate(query);
        return context.ReadAllAsync<WaitingEvent>(ReadAfter, cancellationToken);

        Task<IReadOnlyList<WaitingEvent>> ReadAfter(ProgramStore store, WaitingEvent? last) =>
            store.Router.ListAsync(tenant, query with { After = last?.Number ?? query.After }, ClientContext.Page);
    }

    public async Task<long> DiscardAsync(EventQuery query, CancellationToken cancellationToken)
    {
        query = Validate(query);
        if (query is { Id: null, Deployment: null, Program: null })
            throw new ArgumentException("Say which events to discard: give an id, a program or a deployment.");
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        long count = 0;
        while (
            await store.Router.DiscardAsync(tenant, query).WaitAsync(cancellationToken).ConfigureAwait(false)
                is [_, ..] page
        )
        {
            count += page.Length;
            query = query with { After = page.Max() };
        }
        return count;
    }

    private EventQuery Validate(EventQuery query)
    {
        ArgumentNullException.ThrowIfNull(query);
        if (query.Id is not null)
            Names.ValidateNonEmpty(query.Id, nameof(query), "event's id");
        if (query.Deployment is not null)
            Names.ValidateDeployment(query.Deployment, nameof(query));
        return query with { Program = query.Program is null ? null : ProgramId.Parse(tenant, query.Program).Name };
    }
}
