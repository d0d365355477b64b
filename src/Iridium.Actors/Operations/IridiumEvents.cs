using System.Text.Json;
using System.Text.Json.Serialization;
using Iridium.Actors.Node;
using Iridium.Actors.Store;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;

namespace Iridium.Actors.Operations;

/// <summary>Publishes, lists and discards the events of one tenant.</summary>
internal sealed class IridiumEvents(string tenant, ClientContext context)
{
    /// <summary>Accepts only JSON from which a declared type loses nothing, and to which it adds nothing.</summary>
    private static readonly JsonSerializerOptions Exact = new(PythonJson.Default)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        RespectRequiredConstructorParameters = true,
    };

    public async Task<string> PublishAsync(IridiumEvent published, CancellationToken cancellationToken)
    {
        StoredEvent stored = ToStored(published);
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        stored.At = published.Time ?? node.Clock.Now;
        CallAdmission.TakeCall(node.Tenants[tenant]);
        await node.Publisher.PublishAsync(tenant, stored, cancellationToken).ConfigureAwait(false);
        return published.Id;
    }

    /// <summary>Validates an event, and converts all but its time.</summary>
    public StoredEvent ToStored(IridiumEvent published)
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
        if ((json is null ? published.Data : AsDeclared(published.Type, json)) is { } data)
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
            store.Events.ListAsync(tenant, query with { After = last?.Number ?? query.After }, ClientContext.Page);
    }

    public async Task<long> DiscardAsync(EventQuery query, CancellationToken cancellationToken)
    {
        query = Validate(query);
        if (query is { Id: null, Deployment: null, Program: null })
            throw new ArgumentException("Say which events to discard: give an id, a program or a deployment.");
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        long count = 0;
        while (
            await store.Events.DiscardAsync(tenant, query).WaitAsync(cancellationToken).ConfigureAwait(false)
                is [_, ..] page
        )
        {
            count += page.Count;
            query = query with { After = page.Max(row => row.Number) };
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

    /// <summary>
    /// Reads JSON as the type that <c>AddEvent</c> has declared, so that a handler gets the dates and decimals which
    /// the stubs promise, whichever way the event has come.
    /// </summary>
    /// <returns>Null if it has another shape, as an event of another release of the application can.</returns>
    private object? AsDeclared(string type, byte[] json)
    {
        try
        {
            return context.Host.DataTypeOf(type) is { } declared
                ? JsonSerializer.Deserialize(json, declared, Exact)
                : null;
        }
        catch (Exception mismatch)
            when (mismatch is JsonException or NotSupportedException or InvalidOperationException)
        {
            return null;
        }
    }
}
