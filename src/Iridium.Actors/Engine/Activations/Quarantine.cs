using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Finds the program that crashes its node or ends its worker. Programs that were running at two such deaths in quick
/// succession are suspects. They are then activated on probation: one group at a time, behind a committed marker, and
/// with nothing beside their steps in the worker. A death of the node halves the group that it has interrupted. Only a
/// death while a program is alone counts against it.
/// </summary>
internal static class Quarantine
{
    /// <summary>One crash can be a coincidence, so a program is faulted only after several while alone.</summary>
    public const int MaxStrikes = 3;

    /// <summary>How long a program that has unfinished work stays on probation.</summary>
    public static readonly TimeSpan MaxProbation = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The same for a one-shot program that only computes, which could otherwise hold up every other suspect.
    /// </summary>
    public static readonly TimeSpan OneShotProbation = TimeSpan.FromMilliseconds(50);

    /// <summary>A crash also interrupts innocent programs, so a single one does not lead to probation.</summary>
    private const int InterruptionsOfSuspect = 2;

    /// <summary>Crashes further apart count as unrelated, so a long-lived program does not accumulate them.</summary>
    private static readonly TimeSpan QuickSuccession = TimeSpan.FromMinutes(10);

    /// <summary>Returns the record of a program against which nothing speaks.</summary>
    public static CrashRecord Clean(DateTimeOffset now) => new(0, now, 0, IsOnProbation: false, SkipsCall: false);

    /// <summary>Returns the record for a new activation; null if nothing speaks against the program.</summary>
    /// <param name="hasNodeDied">Whether the previous activation ended with its node.</param>
    public static CrashRecord? OnActivation(CrashRecord? before, bool hasNodeDied, DateTimeOffset now)
    {
        CrashRecord record = before ?? Clean(now);
        if (hasNodeDied)
        {
            record = record with
            {
                Interruptions = IsRecent(record, now) && !record.IsAtRest ? record.Interruptions + 1 : 1,
                InterruptedAt = now,
                Strikes = record.Strikes + (record is { IsOnProbation: true, Group: <= 1 } ? 1 : 0),
                Group = record.IsOnProbation ? (record.Group + 1) / 2 : 0,
            };
        }
        else if (before is null)
            return null;
        return record with
        {
            IsOnProbation =
                (hasNodeDied ? record.Interruptions >= InterruptionsOfSuspect : record.IsOnProbation)
                || record.Strikes > 0
                || record.SkipsCall,
            IsAtRest = false,
        };
    }

    /// <summary>Returns how many suspects may be on probation together, if a program is one of them.</summary>
    public static int MaxGroupOf(CrashRecord record) =>
        record.Strikes > 0 || record.SkipsCall ? 1
        : record.Group > 0 ? record.Group
        : int.MaxValue;

    /// <summary>Returns whether a program's row must say that it is at rest; null if that no longer matters.</summary>
    /// <remarks>
    /// A program in a worker process can reach its node only by a host call, and that follows a commit. So the row
    /// always shows a program that may crash the node, without a commit of its own for that.
    /// </remarks>
    public static bool? IsAtRest(CrashRecord record, ProgramState program, DateTimeOffset now) =>
        IsRecent(record, now)
            ? !record.IsOnProbation
                && program is { IsLive: true, IsCallingHost: false }
                && (program.IsIdle || program.IsWaitingForProgram)
            : null;

    /// <summary>Returns the row of a program that had a step in its worker when that ended.</summary>
    /// <param name="wasAlone">Whether nothing else was running there.</param>
    public static CatalogState OnWorkerDeath(CatalogState state, bool wasAlone, string reason, DateTimeOffset now)
    {
        CrashRecord before = state.Crashes ?? Clean(now);
        int interruptions = IsRecent(before, now) ? before.Interruptions + 1 : 1;
        int strikes = before.Strikes + (wasAlone ? 1 : 0);
        if (strikes >= MaxStrikes)
        {
            return Fault(
                state,
                $"Its worker ended {MaxStrikes} times while it was running alone, the last time because {reason}. "
                    + "Resume it with skip to fail the offending call.",
                now
            );
        }
        // In a row that nobody owns, the marker asks the next activation to start on probation.
        bool isSuspect = interruptions >= InterruptionsOfSuspect;
        return state with { Crashes = new CrashRecord(interruptions, now, strikes, isSuspect, before.SkipsCall) };
    }

    public static CrashRecord OnException(CrashRecord before) =>
        new(before.Interruptions, before.InterruptedAt, before.Strikes + 1, IsOnProbation: false, SkipsCall: false);

    public static CrashRecord OnProbationPassed(CrashRecord record) =>
        record with
        {
            Strikes = 0,
            IsOnProbation = false,
            SkipsCall = false,
            Group = 0,
        };

    /// <summary>Returns the state of a program that must not be activated until an operator resumes it.</summary>
    public static CatalogState Fault(CatalogState state, string reason, DateTimeOffset now) =>
        state with
        {
            Status = ProgramStatus.Faulted,
            Owner = null,
            WakeAt = null,
            Detail = null,
            Crashes = null,
            LastFailure = new ProgramFailure(now, "", "Fault", reason, ""),
        };

    /// <summary>Returns the state of a faulted program that an operator has resumed. It starts on probation.</summary>
    public static CatalogState Resume(CatalogState state, bool skip, DateTimeOffset now) =>
        state with
        {
            Status = StoredStatus.Passivated,
            WakeAt = now,
            Crashes = new CrashRecord(0, now, Strikes: 1, IsOnProbation: false, skip),
        };

    /// <summary>
    /// Returns the state of a program that is terminated without an activation, because it cannot run.
    /// </summary>
    public static CatalogState Terminate(CatalogState state, DateTimeOffset now) =>
        state with
        {
            Status = ProgramStatus.Terminated,
            EndedAt = now,
            WakeAt = null,
            Detail = "terminated while it could not run",
        };

    private static bool IsRecent(CrashRecord record, DateTimeOffset now) =>
        now - record.InterruptedAt < QuickSuccession;
}
