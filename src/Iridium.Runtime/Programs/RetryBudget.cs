using Iridium.Vm.Execution;

namespace Iridium.Runtime.Programs;

/// <summary>Runs the copies of one retry, and bounds the fuel that they use together.</summary>
internal sealed class RetryBudget(IEngine engine, CancellationToken cancellationToken)
{
    public const long MaxFuel = 4_000_000_000;

    private const int SliceFuel = 1_000_000;

    /// <summary>
    /// What handling one event or slice counts, so that a history without computation is bounded too.
    /// </summary>
    private const int SliceCost = 100;

    public long Fuel { get; private set; }

    /// <summary>Replays one slice of a copy's journal, or runs the copy beyond it.</summary>
    /// <returns>False if it is blocked.</returns>
    public bool Replay(ProgramRuntime copy)
    {
        long before = copy.Execution.Fuel;
        bool hasProgressed = copy.RunCopy(engine, SliceFuel);
        Spend(copy.Execution.Fuel - before);
        return hasProgressed;
    }

    /// <summary>Runs one slice of a live copy at its present time. Its commit goes nowhere.</summary>
    public void Run(ProgramRuntime copy)
    {
        long before = copy.Execution.Fuel;
        copy.Upgrades.Cancellation = (cancellationToken, null);
        copy.RunSlice(engine, SliceFuel, copy.Now);
        copy.DiscardCommit();
        Spend(copy.Execution.Fuel - before);
    }

    public void Spend(long fuel)
    {
        Fuel += SliceCost + Math.Max(0, fuel);
        cancellationToken.ThrowIfCancellationRequested();
        if (Fuel > MaxFuel)
            throw new RetryRefusal(
                RetryRejection.HistoryGone,
                $"replaying its history takes more than {MaxFuel:N0} fuel"
            );
    }
}

/// <summary>Ends the preparation of a retry that must not happen.</summary>
/// <param name="message">The reason as a clause, without a final period.</param>
/// <param name="difference">The first difference between the failed attempt and the new code, if there is one.</param>
internal sealed class RetryRefusal(RetryRejection reason, string message, string? difference = null)
    : Exception(message)
{
    public RetryRejection Reason => reason;

    public string? Difference => difference;
}
