using System.Runtime.CompilerServices;
using Iridium.Actors.Activations;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Node;
using Iridium.Actors.Protocol;
using Iridium.Actors.Store;

namespace Iridium.Actors.Operations;

/// <summary>The instance that a live query follows, as opposed to earlier and later ones of its name.</summary>
/// <param name="Run">As in <see cref="LiveMark"/>.</param>
/// <param name="Sequence">Its latest journal entry when it was found.</param>
internal sealed record LiveTarget(ProgramId Id, long Instance, int Run, long Sequence);

/// <summary>
/// The live queries of one node's clients. Each expression has one <see cref="LiveFeed"/>, which evaluates it when
/// <see cref="ChangeNotices"/> or the store show that its program has changed. It is thread-safe.
/// </summary>
internal sealed class LiveQueries(ClientContext context)
{
    /// <summary>How long the notice of a commit may take. It can say that the commit has changed nothing.</summary>
    private static readonly TimeSpan NoticeTime = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<long, FollowedProgram> _programs = [];
    private Task? _auditing;

    /// <returns>Null if there is no such program.</returns>
    public async Task<LiveTarget?> FindAsync(ProgramId id, CancellationToken cancellationToken)
    {
        if (id.Node is not null)
            throw new ProgramRejectedException(
                $"'{id}' is an unnamed script, and only named programs can be followed."
            );
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        StoreSession session = node.Session;
        var record = await session
            .ReadAsync(store => store.FindProgramAsync(id), cancellationToken)
            .ConfigureAwait(false);
        if (record is null)
            return null;
        int run = record.Origin.Kind == ProgramKind.Service ? record.State.Restarts + 1 : 0;
        // A service that has ended may have freed its name, which only its state says.
        if (run > 0 && record.State.Status.IsFinal)
        {
            Task<IResponse> probe = new ProgramHandle(id, context).EvaluateAsync(new Query("0"), 0, cancellationToken);
            if (await probe.ConfigureAwait(false) is Failed { Kind: FailureKind.NotFound })
                return null;
        }
        Dictionary<long, long> ends = await session
            .ReadAsync(store => store.Catalog.FindJournalEndsAsync([record.Instance]), cancellationToken)
            .ConfigureAwait(false);
        return ends.TryGetValue(record.Instance, out long end) ? new LiveTarget(id, record.Instance, run, end) : null;
    }

    /// <summary>Returns the outcomes of an expression, each different from the last, until a deletion.</summary>
    /// <param name="expression">Null to get a different number after each change.</param>
    public async IAsyncEnumerable<LiveValue> FollowAsync(
        LiveTarget target,
        string? expression,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        NodeServices node = await context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        LiveFeed feed = Enter(node, target, expression);
        try
        {
            long joinedAt = feed.Join();
            UInt128? seen = null;
            while (true)
            {
                LiveFeed.State state = feed.Current;
                if (state.Covers >= joinedAt && state.Value!.Hash != seen)
                {
                    seen = state.Value.Hash;
                    yield return state.Value;
                }
                await (state.End ?? state.Replaced.Task).WaitAsync(cancellationToken).ConfigureAwait(false);
                if (state.End is not null)
                    yield break;
            }
        }
        finally
        {
            Leave(target, expression)?.Dispose();
        }
    }

    public int CountFollowers(LiveTarget target, string? expression)
    {
        lock (_programs)
        {
            FollowedProgram? program = _programs.GetValueOrDefault(target.Instance);
            return program?.Feeds.GetValueOrDefault((expression, target.Run))?.Followers ?? 0;
        }
    }

    private LiveFeed Enter(NodeServices node, LiveTarget target, string? expression)
    {
        lock (_programs)
        {
            if (!_programs.TryGetValue(target.Instance, out FollowedProgram? program))
            {
                _programs.Add(target.Instance, program = new FollowedProgram(target.Id, target.Sequence));
                node.Changes.Subscribe([target.Instance]);
            }
            if (_auditing is null)
            {
                node.Changes.Changed += OnChanged;
                node.Changes.Deployed += OnDeployed;
                _auditing = Task.Run(() => AuditAsync(node));
            }
            program.Note(new ProgramChange(target.Instance, target.Sequence, ChangedAt: target.Sequence));
            if (!program.Feeds.TryGetValue((expression, target.Run), out LiveFeed? feed))
            {
                program.Feeds.Add((expression, target.Run), feed = new LiveFeed(program, target, expression, context));
                feed.Start(node);
            }
            feed.Followers++;
            return feed;
        }
    }

    /// <returns>The feed, if that was its last follower.</returns>
    private LiveFeed? Leave(LiveTarget target, string? expression)
    {
        lock (_programs)
        {
            FollowedProgram program = _programs[target.Instance];
            LiveFeed feed = program.Feeds[(expression, target.Run)];
            feed.Followers--;
            if (feed.Followers > 0)
                return null;
            program.Feeds.Remove((expression, target.Run));
            if (program.Feeds.Count == 0)
                _programs.Remove(target.Instance);
            return feed;
        }
    }

    private void OnChanged(ProgramChange change)
    {
        lock (_programs)
            _programs.GetValueOrDefault(change.Instance)?.Note(change);
    }

    /// <summary>A passivated program is upgraded only by its next request, which an evaluation then is.</summary>
    private void OnDeployed(string tenant, string deployment)
    {
        lock (_programs)
        {
            foreach (
                var program in _programs.Values.Where(one => one.Id.Tenant == tenant && one.Id.Deployment == deployment)
            )
            {
                program.IsRedeployed = true;
                program.Invalidate();
            }
        }
    }

    /// <summary>Renews the subscriptions, and finds what no notice has reported, while there are followers.</summary>
    private async Task AuditAsync(NodeServices node)
    {
        RequestMeter.Exempt();
        long generation = node.Session.Generation;
        while (true)
        {
            await Task.Delay(ChangeNotices.RenewalInterval, context.Time).ConfigureAwait(false);
            if (TakeProgramsOrStop(node) is not { Length: > 0 } programs)
                return;
            // After a rewind, a journal can end at the same number with other entries. Without the store, only an
            // evaluation can find a change.
            bool isInDoubt = generation != node.Session.Generation || node.Session.IsCutOff;
            generation = node.Session.Generation;
            foreach ((_, FollowedProgram program) in programs.Where(one => isInDoubt || one.Value.IsRedeployed))
            {
                program.IsRedeployed = false;
                program.Invalidate();
            }
            // A page that could not be read is read in the next round.
            Task round = Task.WhenAll(programs.Chunk(ChangeNotices.Page).Select(page => AuditAsync(node, page)));
            await round
                .WaitAsync(ChangeNotices.RenewalInterval, context.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private KeyValuePair<long, FollowedProgram>[] TakeProgramsOrStop(NodeServices node)
    {
        lock (_programs)
        {
            if (_programs.Count > 0)
                return [.. _programs];
            node.Changes.Changed -= OnChanged;
            node.Changes.Deployed -= OnDeployed;
            _auditing = null;
            return [];
        }
    }

    private async Task AuditAsync(NodeServices node, KeyValuePair<long, FollowedProgram>[] page)
    {
        if (node.HasStopped)
        {
            foreach ((_, FollowedProgram program) in page)
                End(program, new NodeUnavailableException("This node has shut down."));
            return;
        }
        long[] instances = Array.ConvertAll(page, one => one.Key);
        node.Changes.Subscribe(instances);
        if (node.Session.ReachableStore is not { } store)
            return;
        long[] known = Array.ConvertAll(page, one => one.Value.Position.Sequence);
        Dictionary<long, long> ends = await store.Catalog.FindJournalEndsAsync(instances).ConfigureAwait(false);
        await Task.Delay(NoticeTime, context.Time).ConfigureAwait(false);
        foreach ((int index, (long instance, FollowedProgram program)) in page.Index())
        {
            if (ends.TryGetValue(instance, out long end))
                program.Correct(known[index], stored: end);
            else
                End(program, failure: null);
        }
    }

    private void End(FollowedProgram program, Exception? failure)
    {
        lock (_programs)
        {
            foreach (LiveFeed feed in program.Feeds.Values)
                feed.End(failure);
        }
    }
}
