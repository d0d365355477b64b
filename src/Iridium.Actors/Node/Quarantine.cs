using Iridium.Actors.Persistence;

namespace Iridium.Actors.Node;

/// <summary>
/// Finds the program that crashes its node or ends its worker. Programs that were running at two such deaths in quick
/// succession are suspects. Each is then activated on probation: alone among the node's suspects, behind a committed
/// marker, and with nothing beside its steps in the worker. Only a death under those conditions counts against it.
/// </summary>
internal static class Quarantine
{
    public const int MaxStrikes = 3;

    /// <summary>How long a program that has unfinished work stays on probation.</summary>
    public static readonly TimeSpan MaxProbation = TimeSpan.FromSeconds(10);

    /// <summary>The same for a script that only computes, which could otherwise hold up every other suspect.</summary>
    public static readonly TimeSpan ScriptProbation = TimeSpan.FromMilliseconds(50);

    private const int InterruptionsOfSuspect = 2;

    private static readonly TimeSpan QuickSuccession = TimeSpan.FromMinutes(10);

    /// <summary>Returns the record for a new activation; null if nothing speaks against the program.</summary>
    /// <param name="hasNodeDied">Whether the previous activation ended with its node.</param>
    public static CrashRecord? OnActivation(CrashRecord? before, bool hasNodeDied, DateTimeOffset now)
    {
        CrashRecord record = before ?? new CrashRecord(0, now, 0, IsOnProbation: false, SkipsCall: false);
        if (hasNodeDied)
        {
            record = record with
            {
                Interruptions = now - record.InterruptedAt < QuickSuccession ? record.Interruptions + 1 : 1,
                InterruptedAt = now,
                Strikes = record.Strikes + (record.IsOnProbation ? 1 : 0),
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
        };
    }

    /// <summary>Returns the row of a program that had a step in its worker when that ended.</summary>
    /// <param name="wasAlone">Whether nothing else was running there.</param>
    public static CatalogState OnWorkerDeath(CatalogState state, bool wasAlone, string reason, DateTimeOffset now)
    {
        CrashRecord before = state.Crashes ?? new CrashRecord(0, now, 0, IsOnProbation: false, SkipsCall: false);
        int interruptions = now - before.InterruptedAt < QuickSuccession ? before.Interruptions + 1 : 1;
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
        return state with
        {
            Crashes = new CrashRecord(
                interruptions,
                now,
                strikes,
                interruptions >= InterruptionsOfSuspect,
                before.SkipsCall
            ),
        };
    }

    public static CrashRecord OnException(CrashRecord? before, DateTimeOffset now) =>
        new(
            before?.Interruptions ?? 0,
            before?.InterruptedAt ?? now,
            (before?.Strikes ?? 0) + 1,
            IsOnProbation: false,
            SkipsCall: false
        );

    public static CrashRecord OnProbationPassed(CrashRecord record) =>
        record with
        {
            Strikes = 0,
            IsOnProbation = false,
            SkipsCall = false,
        };

    /// <summary>Returns the state of a program that must not be activated until an operator resumes it.</summary>
    public static CatalogState Fault(CatalogState state, string reason, DateTimeOffset now, string traceback = "") =>
        state with
        {
            Status = ProgramStatus.Faulted,
            Owner = null,
            WakeAt = null,
            Detail = null,
            Crashes = null,
            LastFailure = new ProgramFailure(now, "", "Fault", reason, traceback),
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
}
