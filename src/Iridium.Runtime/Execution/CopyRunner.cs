using Iridium.Runtime.Deployments;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Restores;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Execution;

/// <summary>
/// Runs the copies of programs that one request needs: a plan, a retry, a restore or a trial of a call. It adds up
/// their fuel, and stops when the request is cancelled. Nothing that a copy does leaves it.
/// </summary>
/// <remarks>
/// A copy first <i>replays</i>, and has only the inputs of its journal. Once it is activated it is <i>live</i>: it
/// takes new inputs, and its commits go nowhere. As an engine, this class counts machines that belong to no copy.
/// </remarks>
internal sealed class CopyRunner(IEngine engine, CancellationToken cancellationToken) : IEngine
{
    /// <summary>A few milliseconds of work, after which a cancellation is noticed.</summary>
    public const int SliceFuel = 1_000_000;

    private (long End, Func<Exception> Failure)? _limit;

    /// <summary>The fuel that all copies have used so far.</summary>
    public long Fuel { get; private set; }

    /// <summary>What each slice, and each other piece of work, counts beyond its own fuel.</summary>
    public int Overhead { get; set; }

    public CancellationToken Cancellation => cancellationToken;

    /// <summary>Returns a live copy of a program that has yet to run its top-level code.</summary>
    public static ProgramRuntime Create(ProgramContext context, RecordedLimits limits, DateTimeOffset now)
    {
        var copy = ProgramRuntime.Create(context, secret: new byte[16], limits);
        copy.Activate(now);
        return copy;
    }

    /// <summary>Returns a copy of a state, which has no journal to replay.</summary>
    public static ProgramRuntime Open(ProgramContext context, ProgramSnapshot state) =>
        ProgramRuntime.Recover(context, new StoredProgram(StoredEntry.Of(state), [], OutputEnd: 0));

    /// <summary>Activates a copy at a point where it can be upgraded. A call that it is in is undone.</summary>
    /// <returns>The live copy, which may be another one.</returns>
    public static ProgramRuntime ActivateBetweenCalls(ProgramRuntime copy, ProgramContext context, DateTimeOffset now)
    {
        Invariant.Require(!copy.IsRecovering, "A call is undone only at the end of the journal.");
        if (!copy.IsInCall)
        {
            copy.Activate(now);
            return copy;
        }
        ProgramSnapshot state = copy.ForkState();
        RestoreMerge.UndoRunningCall(state);
        ProgramRuntime undone = Open(context, state);
        undone.Activate(now);
        undone.Upgrades.ClearInheritedCall();
        return undone;
    }

    /// <summary>Gives a live copy a call, from a sender that no journal has.</summary>
    /// <param name="number">Ascends from 1. It is the <see cref="ProgramEffect.Respond.Requester"/>.</param>
    public static void Call(ProgramRuntime copy, Invoke invoke, long number, DateTimeOffset now)
    {
        var request = new Request(new ProgramId("", ""), invoke)
        {
            Sender = long.MinValue,
            Number = number,
            Creation = Creation.FromDeployment,
        };
        copy.Requests.Handle(new DeliveredRequest(number, request), now);
    }

    /// <summary>Makes the work fail once it has used this much more fuel.</summary>
    public void Limit(long fuel, Func<Exception> failure) => _limit = (Fuel + fuel, failure);

    /// <summary>Counts work that has been done, and throws if no more may follow.</summary>
    public void Spend(long fuel)
    {
        Fuel += Overhead + Math.Max(0, fuel);
        cancellationToken.ThrowIfCancellationRequested();
        if (_limit is { } limit && Fuel > limit.End)
            throw limit.Failure();
    }

    /// <summary>Replays one slice of a copy's journal, or runs the copy beyond it.</summary>
    /// <returns>False if it is blocked.</returns>
    public bool ReplaySlice(ProgramRuntime copy)
    {
        long before = copy.Execution.Fuel;
        bool hasProgressed = copy.RunCopy(engine, SliceFuel);
        Spend(Math.Max(1, copy.Execution.Fuel - before));
        return hasProgressed;
    }

    /// <summary>Replays all of a copy's journal.</summary>
    public void Replay(ProgramRuntime copy)
    {
        while (copy.IsRecovering)
            ReplaySlice(copy);
    }

    /// <summary>Lets a replayed copy finish what it has accepted, as far as some fuel reaches.</summary>
    public void CatchUp(ProgramRuntime copy, long fuel)
    {
        long start = Fuel;
        while (Fuel - start < fuel && ReplaySlice(copy))
            continue;
    }

    /// <summary>Runs one slice of a live copy.</summary>
    public void RunSlice(ProgramRuntime copy, DateTimeOffset now)
    {
        Invariant.Require(copy.IsLive, "A copy is activated before it runs at a time of its own.");
        long before = copy.Execution.Fuel;
        copy.Upgrades.Cancellation = (cancellationToken, used => Fuel += used);
        copy.RunSlice(engine, SliceFuel, now);
        copy.DiscardCommit();
        Spend(Math.Max(1, copy.Execution.Fuel - before));
    }

    /// <summary>Runs a live copy until it waits, or has used the fuel of its current call and the next.</summary>
    public void Drain(ProgramRuntime copy, DateTimeOffset now)
    {
        long start = Fuel;
        do RunSlice(copy, now);
        while (copy.CanRun && (Fuel - start) / 2 < copy.Limits.CallFuel);
    }

    /// <summary>Offers a live copy a version, and runs it until it has tried that.</summary>
    /// <param name="fuel">What it may use to reach a point where it can be upgraded.</param>
    /// <returns>Null if it has reached none.</returns>
    public UpgradeOutcome? Upgrade(ProgramRuntime copy, UpgradeOffer offer, DateTimeOffset now, long fuel)
    {
        long start = Fuel;
        copy.Upgrades.Offer(offer);
        while (copy.CanRun && copy.Upgrades.IsPending && (copy.Upgrades.IsDue || Fuel - start < fuel))
            RunSlice(copy, now);
        UpgradeOutcome? outcome = copy.Upgrades.TakeOutcome();
        Spend(outcome?.Fuel ?? 0);
        return outcome;
    }

    RunResult IEngine.Run(Machine machine, long fuel, List<VmEffect> effects)
    {
        long before = machine.FuelUsed;
        RunResult result = engine.Run(machine, fuel, effects);
        Spend(Math.Max(1, machine.FuelUsed - before));
        return result;
    }
}
