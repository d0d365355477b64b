using Iridium.Actors.Engine.Store;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Events;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Features.Events;

/// <summary>
/// Follows the commits of an event's own instance from its creation, and decides whether its last one packs it; see
/// <see cref="PackedInstanceTable"/>.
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
    private bool _hasResult;
    private bool _hasOutput;

    public void Note(ProgramEffect effect)
    {
        if (
            effect is ProgramEffect.CallHost
            {
                Request: HostCallRequest.Start or HostCallRequest.Watch or HostCallRequest.Link
            }
        )
            _packed = null;
    }

    /// <summary>Returns the next commit, with a <see cref="ProgramCommit.Packing"/> if it is to have one.</summary>
    public ProgramCommit Add(ProgramCommit commit)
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
        if (
            commit.State is { Status: ProgramStatus.Completed, Owner: null, WakeAt: null, LastFailure: null } state
            && _run is { Status: RunStatus.Succeeded }
        )
        {
            _packed.Fuel = state.Fuel;
            return commit with
            {
                Packing = new Packing(_run, _packed.ToStored(), _hasResult, _hasOutput),
                Snapshot = null,
            };
        }
        _hasResult |= commit.Results.Count > 0;
        _hasOutput |= commit.Output.Count > 0;
        if (commit.Snapshot is not null)
            _packed = null;
        return commit;
    }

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
            && commit.AcceptedEvents.All(accepted => accepted.Key == key)
            && commit.Runs.All(run => run.Key == ProgramRun.KeyOf(key))
            && commit.Results.All(result => result.Key == $"{CallKey.Of(0, 0, key)}");
    }
}
