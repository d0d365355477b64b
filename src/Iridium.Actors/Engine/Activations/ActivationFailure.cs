using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Workers;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Classifies an exception that ended an activation. A shortage of memory or an outage never counts against the
/// program; a journal that cannot be replayed faults it at once, unless a newer release has written that; and
/// anything else is a bug that faults it if it recurs.
/// </summary>
/// <param name="MemoryBytes">What to reserve for the next activation, if this one ran out of memory.</param>
internal sealed record ActivationFailure(
    string Reason,
    bool IsBug = false,
    bool IsPermanent = false,
    long MemoryBytes = 0
)
{
    /// <summary>The end of the program's worker, if that is the failure.</summary>
    public WorkerLost? Lost { get; init; }

    /// <inheritdoc cref="CrashRecord.NeededLevel"/>
    public int NeededLevel { get; init; }

    public static ActivationFailure Of(WorkerLost lost) =>
        new(lost.HadStarted ? $"its worker has ended, because {lost.Reason}" : $"no worker is available: {lost.Reason}")
        {
            Lost = lost,
        };

    public static ActivationFailure Of(Exception cause, long liveBytes, long budgetBytes) =>
        cause switch
        {
            // Reserving half the budget has the node make room before the program runs again.
            _ when cause is OutOfMemoryException || cause.InnerException is OutOfMemoryException => new(
                "the node ran out of memory; the program continues when there is room",
                MemoryBytes: Math.Max(liveBytes, budgetBytes / 2)
            ),
            StoreUnavailableException or NodeUnavailableException or OperationCanceledException => new(
                cause.Message.TrimEnd('.')
            ),
            ReplayDivergenceException { Level: > Compatibility.Level and var level } => new(
                $"it needs {Compatibility.Describe(level)}"
            )
            {
                NeededLevel = level,
            },
            ReplayDivergenceException or InvalidDataException => new(cause.Message, IsPermanent: true),
            _ => new($"{cause.GetType().Name}: {cause.Message}", IsBug: true),
        };

    /// <summary>Returns the row of a program whose activation ended early, but not with its node.</summary>
    public static CatalogState Interrupted(CatalogState state, DateTimeOffset now) =>
        state with
        {
            Status = state.Status == ProgramStatus.Running ? StoredStatus.Passivated : state.Status,
            WakeAt = now,
            Crashes = state.Crashes is null ? null : state.Crashes with { IsOnProbation = false },
        };

    /// <summary>Returns the row of a program after this failure.</summary>
    public CatalogState Apply(CatalogState state, DateTimeOffset now)
    {
        if (IsPermanent)
            return Quarantine.Fault(state, Reason, now);
        CrashRecord before = state.Crashes ?? Quarantine.Clean(now);
        if (NeededLevel > 0)
            return state with { Crashes = before with { NeededLevel = NeededLevel } };
        if (Lost is { WasRunning: true, End: not WorkerEnd.Killed } lost)
            return Quarantine.OnWorkerDeath(state, lost.WasAlone, lost.Reason, now);
        if (!IsBug)
            return state with { MemoryBytes = Math.Max(state.MemoryBytes, MemoryBytes) };
        CrashRecord crashes = Quarantine.OnException(before);
        if (crashes.Strikes < Quarantine.MaxStrikes)
            return state with { Crashes = crashes };
        string reason = $"Its activation failed unexpectedly {Quarantine.MaxStrikes} times in a row. {Reason}";
        return Quarantine.Fault(state, reason, now);
    }
}
