using System.Runtime.CompilerServices;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Client;

/// <summary>
/// Reads one program's output by offset: from the store as far as it is no longer in memory, and then by polling its
/// VmActor.
/// </summary>
internal sealed class OutputSubscriber(ProgramId id, ClientContext context)
{
    /// <summary>Bounds each read when a subscriber catches up on long output.</summary>
    private const int StorePage = 64 << 10;

    /// <summary>Whether <see cref="ReadAsync"/> leaves the owner alone, which refuses it when a pause begins.</summary>
    public bool ReadsOnlyStore { get; init; }

    public async IAsyncEnumerable<OutputChunk> ReadAsync(
        long offset,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        ProgramRecord? stored =
            id.Node is null && node.Session.Store is { } store
                ? await store.FindWithPackedAsync(id).ConfigureAwait(false)
                : null;
        if (stored is not null && (stored.State.Owner is null || ReadsOnlyStore))
        {
            var all = stored.Packed is null
                ? ReadStoredAsync(node, stored.Instance, offset, long.MaxValue, cancellationToken)
                : OutputOf(stored.Packed, offset).ToAsyncEnumerable();
            await foreach (OutputChunk chunk in all.ConfigureAwait(false))
                yield return chunk;
            yield break;
        }
        for (long end = long.MaxValue; offset < end; )
        {
            var read = new ReadUpdates(0, offset, int.MaxValue, 0, 0, 0);
            if (await TryReadAsync(read, cancellationToken).ConfigureAwait(false) is not { } updates)
            {
                foreach (OutputChunk chunk in await ReadPackedAsync(node, offset).ConfigureAwait(false))
                    yield return chunk;
                yield break;
            }
            // A program that keeps printing must not keep the subscriber forever.
            end = updates.Output.IsEmpty ? 0 : Math.Min(end, updates.End);
            IAsyncEnumerable<OutputChunk> output = OutputOf(node, updates, offset, cancellationToken);
            await foreach (OutputChunk chunk in output.ConfigureAwait(false))
            {
                offset = chunk.End;
                yield return chunk;
            }
        }
    }

    public async IAsyncEnumerable<IProgramUpdate> FollowAsync(
        long offset,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        var cursor = new ReadUpdates(Random.Shared.NextInt64(1, long.MaxValue), offset, 0, 0, 0, 0);
        Updates? last = null;
        try
        {
            while (last is not { IsFinal: true })
            {
                IResponse response = await node
                    .Transmitter.SendAsync(new PendingRequest(id, cursor), Timeout.InfiniteTimeSpan, cancellationToken)
                    .ConfigureAwait(false);
                if (response is not Updates updates || updates.StoredAs != (last ?? updates).StoredAs)
                {
                    foreach (OutputChunk chunk in await ReadPackedAsync(node, cursor.Offset).ConfigureAwait(false))
                        yield return chunk;
                    yield return new ProgramExited(
                        await ExitOfAsync(node, response, last, cancellationToken).ConfigureAwait(false)
                    );
                    last = null;
                    yield break;
                }
                if (updates.Node != cursor.Node)
                    yield return updates.Owner;
                if (last is not null && updates.Run > Math.Max(1, cursor.Run) && updates.Restarts)
                    yield return new ProgramRestarted(updates.Run);
                IAsyncEnumerable<OutputChunk> output = OutputOf(node, updates, cursor.Offset, cancellationToken);
                await foreach (OutputChunk chunk in output.ConfigureAwait(false))
                    yield return chunk;
                if (updates.InputRequest != 0 && updates.InputRequest != cursor.InputRequest)
                    yield return new InputRequested();
                last = updates;
                if (updates.Exit is { } exit)
                    yield return new ProgramExited(exit);
                cursor = cursor with
                {
                    Offset = Math.Max(cursor.Offset, updates.Output.IsEmpty ? updates.Start : updates.Output[^1].End),
                    Exits = updates.Exit?.Run ?? cursor.Exits,
                    Run = Math.Max(cursor.Run, updates.Run),
                    InputRequest = updates.InputRequest == 0 ? cursor.InputRequest : updates.InputRequest,
                    Node = updates.Node,
                };
            }
        }
        finally
        {
            // The program would otherwise wait for this subscriber until its lease expires.
            if (last is not null && !node.HasStopped)
                node.Transmitter.Submit(
                    new PendingRequest(id, new Unsubscribe(cursor.Subscriber)) { FailsWhenBusy = true }
                );
        }
    }

    /// <returns>Null if the program has been packed meanwhile.</returns>
    private async Task<Updates?> TryReadAsync(ReadUpdates read, CancellationToken cancellationToken)
    {
        try
        {
            return await context.RequestAsync<Updates>(id, read, cancellationToken).ConfigureAwait(false);
        }
        catch (ProgramEndedException) when (EventNames.IsOwnName(id.Name))
        {
            return null;
        }
    }

    private async Task<IEnumerable<OutputChunk>> ReadPackedAsync(NodeServices node, long offset) =>
        node.Session.Store is { } store && await store.PackedInstances.FindAsync(id).ConfigureAwait(false) is { } found
            ? OutputOf(found.Packed!, offset)
            : [];

    private static IEnumerable<OutputChunk> OutputOf(PackedInstance packed, long offset) =>
        packed.ReadOutput().Where(chunk => chunk.End > offset).Select(chunk => Clip(chunk, offset, long.MaxValue));

    /// <summary>Explains why a program has stopped replying to polls.</summary>
    private async Task<ProgramExit> ExitOfAsync(
        NodeServices node,
        IResponse response,
        Updates? last,
        CancellationToken cancellationToken
    )
    {
        int run = Math.Max(1, last?.Run ?? 1);
        bool meansExit = (response as Failed)?.Kind switch
        {
            // It waits during a pause, so only a disabled deployment rejects it.
            FailureKind.Ended or FailureKind.Suspended => true,
            FailureKind.NotFound => last is not null,
            // An unnamed script is lost with its node, even if that happens before the first poll.
            FailureKind.NodeUnavailable => id.Node is not null,
            _ => false,
        };
        if (response is Failed failure && (node.HasStopped || !meansExit))
            throw failure.ToException();
        if (id.Node is not null)
            return new ProgramExit(ProgramStatus.Lost, 0, last?.Fuel ?? 0, run);
        return
            node.Session.Store is { } store
            && await store.FindWithPackedAsync(id).WaitAsync(cancellationToken).ConfigureAwait(false)
                is { State: { Status.IsFinal: true } state }
            ? new ProgramExit(state.Status, state.ExitCode, state.Fuel, state.Restarts + 1)
            : new ProgramExit(ProgramStatus.Terminated, 0, last?.Fuel ?? 0, run);
    }

    private IAsyncEnumerable<OutputChunk> OutputOf(
        NodeServices node,
        Updates updates,
        long offset,
        CancellationToken cancellationToken
    )
    {
        var recent = updates.Output.Select(chunk => Clip(chunk, offset, long.MaxValue)).ToAsyncEnumerable();
        return updates.StoredAs != 0 && offset < updates.Start
            ? ReadStoredAsync(node, updates.StoredAs, offset, updates.Start, cancellationToken).Concat(recent)
            : recent;
    }

    private async IAsyncEnumerable<OutputChunk> ReadStoredAsync(
        NodeServices node,
        long instance,
        long offset,
        long end,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        if (node.Session.Store is not { } store)
            yield break;
        while (offset < end)
        {
            IReadOnlyList<OutputChunk> page;
            try
            {
                await store.ShortRuns.PromoteAsync(id).WaitAsync(cancellationToken).ConfigureAwait(false);
                page = await store
                    .Output.ReadAsync(id.Tenant, instance, offset, StorePage)
                    .WaitAsync(cancellationToken)
                    .ConfigureAwait(false);
            }
            // A reader that follows the program waits through an outage of the store, as the program does.
            catch (StoreUnavailableException) when (end < long.MaxValue)
            {
                await node.Session.PauseAsync(cancellationToken).ConfigureAwait(false);
                continue;
            }
            if (page.Count == 0)
                yield break;
            foreach (OutputChunk chunk in page.Where(chunk => chunk.Offset < end))
                yield return Clip(chunk, offset, end);
            offset = page[^1].End;
        }
    }

    private static OutputChunk Clip(OutputChunk chunk, long from, long to)
    {
        from = Math.Max(from, chunk.Offset);
        to = Math.Min(to, chunk.End);
        string text = chunk.Text[(int)(from - chunk.Offset)..(int)(to - chunk.Offset)];
        return chunk with { Offset = from, Text = text };
    }
}
