using Iridium.Actors.Engine.Diagnostics;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// An activation's exchange with its worker: the one step in flight, and what the latest answer said of the program.
/// </summary>
internal sealed class StepChannel(
    Activation activation,
    CatalogRow row,
    StepInputs inputs,
    CommitGate gate,
    IActivationHost host
)
{
    private Step? _step;

    /// <summary>The program after its latest step; null before the first.</summary>
    public ProgramState? Program { get; private set; }

    /// <summary>What the worker's next answer must follow from; null until the program is opened.</summary>
    public StepCheck? Check { get; private set; }

    public bool IsClosed { get; private set; }

    public bool IsInFlight => _step is not null;

    /// <summary>Whether the program has finished its replay, and takes new inputs.</summary>
    public bool IsLive => Program is { IsLive: true };

    /// <summary>Whether each step runs alone in the worker, because the program is on probation.</summary>
    public bool IsCautious => row.State.Crashes is { IsOnProbation: true };

    public void Open(Opening opening)
    {
        inputs.Open(opening);
        StoredProgram? stored = opening.Stored;
        long fuel = activation.Record.State.Fuel;
        Check = new StepCheck(activation.IsNamed, stored?.SequenceNr ?? 0, stored?.OutputEnd ?? 0, fuel);
        if (stored is not null)
            Check.NoteLoaded(stored);
    }

    /// <summary>Notes that a parked program needs a worker again, where it begins with a replay.</summary>
    public void Unpark() =>
        Program = new ProgramState
        {
            IsRecovering = true,
            CanRun = true,
            Fuel = Program!.Fuel,
            Calls = Program.Calls,
            LiveBytes = Program.LiveBytes,
        };

    /// <summary>Returns a step with everything that the worker has not been told yet.</summary>
    /// <param name="isLast">Whether the step only hands the program over.</param>
    public Step Next(bool isLast = false) =>
        inputs.TakeStep(host.Now, isLast) with
        {
            SkipsCall = row.State.Crashes is { SkipsCall: true },
            IsCautious = IsCautious,
            IsTracing = Telemetry.IsTracing,
            ListsAllRuns = activation.Tenant.Runs.Delay == TimeSpan.Zero,
            LatestDeletion = host.LatestDeletion,
            Failures = row.Failures,
            HeldVersion = row.State.HeldVersion,
            IsOfferedEvents = activation.Upgrade is { Target.Template.HasSubjectHandlers: true },
        };

    /// <inheritdoc cref="IActivationHost.Send"/>
    public void Send(Step step, bool needsPermit = false)
    {
        Invariant.Require(_step is null && !IsClosed, "An open activation has at most one step in flight.");
        Invariant.Require(gate.IsOpen || step.Commit == CommitRule.Never, "No step commits during a commit.");
        _step = step;
        host.Send(step, needsPermit);
    }

    /// <inheritdoc cref="StepCheck.Accept"/>
    public string? Accept(StepResult result) => Check!.Accept(_step!, result);

    /// <summary>Ends the step in flight, and returns it.</summary>
    public Step Complete(ProgramState program)
    {
        Step step = _step!;
        _step = null;
        Program = program;
        return step;
    }

    public void Close()
    {
        IsClosed = true;
        _step = null;
        inputs.Clear();
    }
}
