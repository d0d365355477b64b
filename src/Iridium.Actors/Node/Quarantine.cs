using Iridium.Actors.Persistence;

namespace Iridium.Actors.Node;

/// <summary>
/// Finds the program that crashes its node. Programs that were active on nodes that died in quick succession are
/// suspects. Each is then activated on probation: alone among the node's suspects, and behind a committed marker. Only
/// a death under that marker counts against it.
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
                (hasNodeDied && record.Interruptions >= InterruptionsOfSuspect)
                || record.Strikes > 0
                || record.SkipsCall,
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
            Status = ProgramStatus.Passivated,
            WakeAt = now,
            Crashes = new CrashRecord(0, now, Strikes: 1, IsOnProbation: false, skip),
        };
}
