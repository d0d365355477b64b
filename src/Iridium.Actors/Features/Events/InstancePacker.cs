using Iridium.Actors.Engine.Store;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Events;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Features.Events;

/// <summary>
/// Follows the commits of an event's own instance from its creation, and decides which of them the row of its run can
/// hold: those of a short run (<see cref="ShortRunTable"/>), and the last one (<see cref="PackedInstanceTable"/>).
/// </summary>
/// <remarks>
/// An instance is packed only if it has no rows but its journal, its output, and one run with its result, and if no row
/// refers to it. Any other stays in the catalog as an ended program, whose deletion takes care of those.
/// </remarks>
internal sealed class InstancePacker(ProgramRecord record)
{
    /// <summary>Null once the instance cannot be packed.</summary>
    private PackedInstance? _packed = PackedInstance.Of(record);

    private AcceptedEvent? _event;
    private ProgramRun? _run;
    private ProgramCommit? _previous;
    private int _promotedRows;
    private bool _hasSent;

    public void Note(ProgramEffect effect)
    {
        // Its callee can store a notice for it, which only the end of a program deletes.
        _hasSent |= effect is ProgramEffect.Send;
        if (
            effect is ProgramEffect.CallHost
            {
                Request: HostCallRequest.Start or HostCallRequest.Watch or HostCallRequest.Link
            }
        )
            _packed = null;
    }

    /// <summary>Returns the next commit, with a <see cref="ProgramCommit.Packing"/> if it is to have one.</summary>
    public ProgramCommit Add(ProgramCommit commit) =>
        _previous = Pack(_previous is { WasShort: true } ? commit with { PromotedRows = _promotedRows } : commit);

    private ProgramCommit Pack(ProgramCommit commit)
    {
        _event ??= commit.AcceptedEvents is [{ IsNew: true } first] ? first : null;
        if (_packed is null || !Fits(commit, _packed))
        {
            _packed = null;
            return commit;
        }
        if (commit.Entry is { } entry)
            _packed.Add(entry);
        foreach (OutputChunk chunk in commit.Output.Where(chunk => chunk.Text.Length > 0))
            _packed.Add(chunk);
        // A task no longer has its arguments, so only the first report of a run has its cause.
        foreach (ProgramRun run in commit.Runs)
            _run = _run is null ? run : run with { Cause = _run.Cause, StartedAt = _run.StartedAt };
        if (commit.State is { } state)
            (_packed.Fuel, _packed.MemoryBytes) = (state.Fuel, state.MemoryBytes);
        bool mayBeShort = (commit.Kind == CommitKind.Create || commit.FollowsShort) && !_hasSent && _event is not null;
        if (
            commit.State is { Status: ProgramStatus.Completed, Owner: null, WakeAt: null, LastFailure: null }
            && _run is { Status: RunStatus.Succeeded }
        )
        {
            // Only a promotion needs these.
            (_packed.MemoryBytes, _packed.PreviousDeletion) = (0, 0);
            return commit with { Packing = new Packing(_run, _packed.ToStored(), mayBeShort), Snapshot = null };
        }
        if (mayBeShort && _run is { Status: RunStatus.Running } && IsRestoredByPromotion(commit, _packed))
        {
            // A row weighs as much as a kilobyte. The next commit can read the journal, and write it twice.
            _promotedRows = 3 + _packed.Entries.Count + _packed.Output.Count + 3 * _packed.CalculateSize() / 1024;
            return commit with { Packing = new Packing(_run, _packed.ToStored(), MayBeShort: true) };
        }
        if (commit.Snapshot is not null)
            _packed = null;
        return commit;
    }

    /// <summary>Returns whether a promotion would write all that a commit has, which does not end its run.</summary>
    private static bool IsRestoredByPromotion(ProgramCommit commit, PackedInstance packed) =>
        commit is { Snapshot: null, Results: [] }
        && packed.Entries.Count + packed.Output.Count <= ShortRunTable.MaxParts
        && commit.Output.All(chunk => chunk.Text.Length > 0)
        && (commit.Output is not [.., var last] || last.End == packed.ReadOutput().Last().End)
        && (commit.State is not { } state || state == ShortRunTable.StateOf(packed, state.Owner ?? 0));

    private bool Fits(ProgramCommit commit, PackedInstance packed)
    {
        // The most that a part takes besides its data, and that a character takes.
        const int PartBytes = 32,
            CharacterBytes = 3;
        long bytes = packed.CalculateSize() + PartBytes + (commit.Entry?.Data.Length ?? 0);
        bytes += commit.Output.Sum(chunk => PartBytes + (long)CharacterBytes * chunk.Text.Length);
        string key = _event?.Key ?? "";
        return bytes <= PackedInstance.MaxBytes
            && commit is { Failures: [], SettledHostCalls: [], CallWatches: [], Labels: null, OriginBlobs: null }
            // A successor takes over the failed runs of its name, and can begin with a redelivered call.
            && !commit.HadFailures
            && !key.StartsWith(InboxQueue.Calls, StringComparison.Ordinal)
            && commit.AcceptedEvents.All(accepted => accepted.Key == key)
            && commit.Runs.All(run => run.Key == ProgramRun.KeyOf(key))
            && commit.Results.All(result => result.Key == $"{CallKey.Of(0, 0, key)}");
    }
}
