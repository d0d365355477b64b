using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Text.Json;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Workers;
using Iridium.Actors.Features.Hooks;
using Iridium.Actors.Features.Pauses;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;

namespace Iridium.Actors.Features.Events;

/// <summary>Publishes, lists, discards and erases the events of one tenant.</summary>
internal sealed class IridiumEvents(string tenant, ClientContext context)
{
    /// <inheritdoc cref="EventLog.FindReachAsync"/>
    public Task<DateTimeOffset> FindReachAsync(CancellationToken cancellationToken) =>
        context.UseStoreAsync(store => store.Events.FindReachAsync(tenant, context.Now), cancellationToken);

    /// <inheritdoc cref="IEventBatchPublisher.PublishAllAsync"/>
    public async Task PublishAllAsync(
        IEnumerable<IridiumEvent> events,
        List<EventReceipt> receipts,
        CancellationToken cancellationToken
    )
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        Queue<(StoredEvent Event, string? Mismatch)> admitted = [];
        ExceptionDispatchInfo? refusal = null;
        try
        {
            foreach (IridiumEvent published in events)
            {
                StoredEvent stored = ToStored(published, out string? mismatch);
                stored.At = published.Time ?? node.Clock.Now;
                CallAdmission.TakeCall(node.Tenants[tenant]);
                admitted.Enqueue((stored, mismatch));
            }
        }
        catch (Exception failure) when (admitted.Count > 0)
        {
            refusal = ExceptionDispatchInfo.Capture(failure);
        }
        WorkerKey worker = node.Tenants[tenant].ProgramsWorker;
        using IDisposable? place = await node
            .Workers.Intake.EnterAsync(worker, cancellationToken)
            .ConfigureAwait(false);
        var publications = node.Publisher.PublishAllAsync(
            tenant,
            [.. admitted.Select(one => one.Event)],
            cancellationToken
        );
        await foreach (Publication publication in publications.ConfigureAwait(false))
        {
            (StoredEvent stored, string? mismatch) = admitted.Dequeue();
            if (mismatch is not null && node.Tenants[tenant].Log.Admits(node.Logger, tenant, mismatch))
                node.Logger.EventMismatch(stored.Type, tenant, Log.Escape(mismatch));
            receipts.Add(
                new EventReceipt
                {
                    Id = stored.Id,
                    IsDuplicate = publication.IsDuplicate,
                    Deployments = publication.Deployments,
                }
            );
        }
        refusal?.Throw();
    }

    /// <summary>Validates an event, and converts all but its time.</summary>
    /// <param name="mismatch">How its data differs from the declared type, if it does.</param>
    /// <param name="isAsk">Whether its type is the name of a hook.</param>
    public StoredEvent ToStored(IridiumEvent published, out string? mismatch, bool isAsk = false)
    {
        byte[]? json = IridiumEvent.ValidateAndSerialize(published);
        context.CheckSize(
            isAsk ? "The request is" : "The event's data is",
            json?.Length ?? ((byte[])published.Data!).Length
        );
        if (isAsk)
            published = published with { Type = EventNames.TypeOfHook(published.Type), Source = EventNames.AskSource };
        var stored = new StoredEvent
        {
            Type = published.Type,
            Id = published.Id,
            Source = published.Source,
            Subject = published.Subject ?? "",
            Deployment = published.Deployment ?? "",
            Depth = published.Depth,
            TraceParent = IridiumEvent.KeptTraceParent(published.TraceParent) ?? "",
            // A host function can publish to another tenant, which may have a deployment of the same name.
            Cause = published.Cause?.Split('/', 2) is [var owner, var call] && owner == tenant ? call.AsStored() : "",
        };
        mismatch = null;
        if (json is null)
            stored.Value = DataWriter
                .ToBytes(context.Host.Reader.Read(HostHeap.Create(), published.Data))
                .ToByteString();
        else if (context.Host.ContractOfEvent(published.Type) is { } contract)
        {
            stored.Value = ConvertDeclared(JsonElement.Parse(json), published.Type, contract, out mismatch)
                .ToByteString();
            stored.Signature = EventFit.NamesOf(contract);
        }
        else
            stored.Json = json.ToByteString();
        return stored;
    }

    /// <summary>Gives data the dates and decimals that the stubs promise, whichever way its event has come.</summary>
    /// <exception cref="ArgumentException">A name follows another convention, which no release would write.</exception>
    private byte[] ConvertDeclared(JsonElement json, string type, FunctionContract contract, out string? mismatch)
    {
        mismatch = null;
        try
        {
            object? data = JsonDataConverter.Default.Convert(json, context.Host.DataTypeOf(type)!, out Mismatch? found);
            if (found is null)
                return DataWriter.ToBytes(context.Host.Reader.Read(HostHeap.Create(), data));
            mismatch = found.Describe("data");
        }
        catch (Exception unreadable) when (unreadable is NotSupportedException or InvalidOperationException)
        {
            // Some types can only be written, such as an interface.
        }
        // Another release can have written it, as into the outbox, and it may fit its subscribers.
        var reader = new EventJson(contract, HostHeap.Create());
        byte[] value = DataWriter.ToBytes(reader.Read(json, contract.Result));
        return reader.Misnamed is var (given, meant)
            ? throw new ArgumentException(
                $"The event's data does not match its declaration. Write '{meant}' in place of '{given}'."
            )
            : value;
    }

    /// <remarks>A large event is read only in its turn, so that a page takes little memory.</remarks>
    public async IAsyncEnumerable<LoggedEvent> ListAsync(
        EventQuery query,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        query = Validate(query);
        IAsyncEnumerable<ListedEvent> rows = context.ReadAllAsync<ListedEvent>(ReadAfter, cancellationToken);
        await foreach (ListedEvent row in rows.ConfigureAwait(false))
        {
            if (query.OmitsData)
                yield return row.Event;
            else if ((row.Whole ?? await ReadAsync(row.Number, cancellationToken).ConfigureAwait(false)) is { } whole)
                yield return row.Event with
                {
                    Data = await DataOfAsync(whole, cancellationToken).ConfigureAwait(false),
                };
        }

        Task<IReadOnlyList<ListedEvent>> ReadAfter(ProgramStore store, ListedEvent? last)
        {
            EventQuery rest = query with { After = last?.Event.Number ?? query.After };
            return new EventQueries(store.Database).ListAsync(tenant, rest, ClientContext.Page);
        }
    }

    /// <summary>Returns the data of the event with a number; null if it has been removed, or is not JSON.</summary>
    public async Task<JsonElement?> ReadDataAsync(long number, CancellationToken cancellationToken)
    {
        byte[]? whole = await ReadAsync(number, cancellationToken).ConfigureAwait(false);
        return whole is null ? null : await DataOfAsync(whole, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc cref="EventQueries.CountWaitingAsync"/>
    public Task<long> CountWaitingAsync(EventQuery query, CancellationToken cancellationToken) =>
        context.UseStoreAsync(
            store => new EventQueries(store.Database).CountWaitingAsync(tenant, query),
            cancellationToken
        );

    public async Task<long> EraseAsync(string subject, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(subject);
        EventNames.ValidateSubject(subject);
        (_, ProgramStore store) = await context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        await store
            .Database.ReadAsync(tenant, read => PauseTable.RequireNoTransferAsync(read, tenant))
            .ConfigureAwait(false);
        var eraser = new SubjectEraser(store.Database, tenant, subject);
        await store
            .Database.DeleteAsync(tenant, write => AskTable.EraseAsync(write, tenant, subject))
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        long count = await ErasePagesAsync().ConfigureAwait(false);
        if (await eraser.AwaitCreationsAsync().WaitAsync(cancellationToken).ConfigureAwait(false))
            count += await ErasePagesAsync().ConfigureAwait(false);
        await eraser.PurgeAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        await context.EvictAsync(tenant, new EvictDeleted(), cancellationToken).ConfigureAwait(false);
        return count;

        async Task<long> ErasePagesAsync()
        {
            long erased = 0;
            for (bool hasMore = true; hasMore; )
            {
                (int page, hasMore) = await eraser.ErasePageAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
                erased += page;
            }
            return erased;
        }
    }

    public async Task<long> DiscardAsync(EventQuery query, CancellationToken cancellationToken)
    {
        query = Validate(query);
        if (query is { Id: null, Deployment: null, Program: null })
            throw new ArgumentException("Say which events to discard: give an id, a program or a deployment.");
        string action = $"discard the events of {query.Id ?? query.Program ?? query.Deployment}";
        return await context
            .Audit.RecordAsync(
                tenant,
                action,
                CancelAsync(query, cancellationToken),
                count => $"{count} events",
                count => count > 0
            )
            .ConfigureAwait(false);
    }

    public Task<byte[]?> ReadAsync(long number, CancellationToken cancellationToken) =>
        context.UseStoreAsync(store => new EventQueries(store.Database).ReadAsync(tenant, number), cancellationToken);

    private async ValueTask<JsonElement?> DataOfAsync(byte[] whole, CancellationToken cancellationToken)
    {
        StoredEvent stored = StoredEvent.Parser.ParseFrom(whole);
        if (stored.Value.IsEmpty)
            return stored.Json.IsEmpty ? null : JsonElement.Parse(stored.Json.Span);
        try
        {
            var data = new Returned(stored.Value.ToByteArray());
            return await context.ReadResultAsync<JsonElement>(tenant, data, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception unreadable) when (unreadable is InvalidResultException or InvalidDataException)
        {
            // A program can publish what JSON cannot represent, and that must not hide the rest of the log.
            return null;
        }
    }

    private async Task<long> CancelAsync(EventQuery query, CancellationToken cancellationToken)
    {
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

    public EventQuery Validate(EventQuery query)
    {
        ArgumentNullException.ThrowIfNull(query);
        if (query is { Waiting: true, NewestFirst: true })
            throw new ArgumentException("Waiting events are listed in their order. Leave out 'newestFirst'.");
        if (query.Id is not null)
            Names.ValidateNonEmpty(query.Id, nameof(query), "event's id");
        if (query.Subject is not null)
            EventNames.ValidateSubject(query.Subject);
        if (query.Type is not null && !EventNames.IsType(query.Type))
            throw new ArgumentException("Give one whole type, such as 'ticket.created', without spaces or '*'.");
        if (query.Deployment is not null)
            Names.ValidateDeployment(query.Deployment, nameof(query));
        return query with { Program = query.Program is null ? null : ProgramId.Parse(tenant, query.Program).Name };
    }
}
