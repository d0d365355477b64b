using System.Collections.Immutable;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Writes the commits of an activation's steps, and performs their effects when the <see cref="CommitGate"/> lets them
/// leave.
/// </summary>
internal sealed class CommitPipeline(
    Activation activation,
    CatalogRow row,
    StepChannel steps,
    CommitGate gate,
    ReplyRouter callers,
    OutputFeed output,
    MemoryUse memory,
    ActivationTimers timers,
    IActivationHost host
)
{
    private readonly Func<ProgramEffect, bool> _needsOwnership = callers.NeedsOwnership;
    private readonly InstancePacker? _packer =
        activation.IsNew && activation.IsOfOneEvent ? new(activation.Record) : null;
    private Action<ProgramEffect>? _perform;
    private bool _defersCalls;

    /// <summary>Starts to write the commit of a step, if it has one, and holds its effects.</summary>
    /// <param name="isLast">Whether the step hands the program over.</param>
    public void Add(StepResult result, bool isLast)
    {
        row.NoteActivity(result.State, host.Now);
        foreach (ProgramEffect effect in result.Effects)
            _packer?.Note(effect);
        bool mayBeReplaced = activation.IsNamed && result.Commit is null;
        ImmutableArray<ProgramEffect> effects = mayBeReplaced
            ? gate.HoldForNextCommit(result.Effects, _needsOwnership)
            : result.Effects;
        if (gate.NeedsCommit)
            row.RequireWrite();
        if (result.Commit is { } commit)
            Commit(commit, isLast);
        gate.Hold(effects);
    }

    /// <summary>Gives up the row of a program whose state is all in the store, without a step.</summary>
    public void CommitPassivation() =>
        Commit(new RuntimeCommit(steps.Check!.SequenceNr, null, null, [], []), isPassivated: true);

    /// <summary>Notes that the commit in flight has succeeded, and returns it.</summary>
    public ProgramCommit Complete()
    {
        ProgramCommit commit = gate.InFlight!;
        gate.Complete();
        activation.IsCommitting = false;
        row.NoteClaimed();
        if (commit.FailuresAfter is { } failures)
            row.Note(failures);
        return commit;
    }

    /// <param name="defersCalls">Whether the program is leaving, and must start no further call.</param>
    public void ReleaseEffects(bool defersCalls)
    {
        _defersCalls = defersCalls;
        _perform ??= Perform;
        gate.Release(_perform);
        output.NotifySubscribers();
    }

    /// <summary>Lets everything else continue that has waited for a commit, after its effects have left.</summary>
    public void Announce(ProgramCommit commit)
    {
        memory.NoteCommitted();
        if (commit.HasWokenNotices || commit.CallWatches.Any(watch => watch.IsDue))
            host.DeliverNotices();
        if (commit.WakesEvents)
            host.DeliverEvents(hasEnded: commit.State is { Status.IsFinal: true });
    }

    /// <summary>Drops the held effects, whether or not their commit still succeeds.</summary>
    public void Close()
    {
        activation.IsCommitting = false;
        gate.Clear();
    }

    private void Commit(RuntimeCommit commit, bool isPassivated)
    {
        timers.NoteCommit();
        // A worker cannot understate what the node itself must load. An activation reserves twice this size.
        row.MemoryBytes = Math.Max(steps.Program!.LiveBytes, steps.Check!.RecoveryBytes / 2);
        ProgramCommit prepared = row.Prepare(commit, steps.Program, isPassivated, host.Now, host.Milliseconds);
        prepared = _packer?.Add(prepared) ?? prepared;
        Invariant.Require(
            row.IsClaimed == (prepared.Kind == CommitKind.Append),
            "An activation's first commit takes the program's row, and every later one requires its epoch."
        );
        gate.Begin(prepared, commit.Results);
        activation.IsCommitting = true;
        host.Write(prepared);
    }

    private void Perform(ProgramEffect effect)
    {
        bool actsOutside = effect is ProgramEffect.CallHost or ProgramEffect.Send;
        Invariant.Require(row.IsClaimed || !actsOutside, "A program acts only after its activation owns its row.");
        if (effect is ProgramEffect.Respond respond)
        {
            callers.Respond(respond);
            return;
        }
        // The next activation makes these calls.
        if (actsOutside && _defersCalls)
            return;
        output.Add(effect);
        host.Perform(effect);
    }
}
