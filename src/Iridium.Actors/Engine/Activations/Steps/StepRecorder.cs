namespace Iridium.Actors.Engine.Activations;

/// <summary>Records what a step reports in the program's row, and charges its tenant for the work.</summary>
internal sealed class StepRecorder(
    Activation activation,
    CatalogRow row,
    StepChannel steps,
    StepInputs inputs,
    IActivationHost host
)
{
    /// <summary>After this time, no copy of a caller's request is still on its way.</summary>
    private static readonly TimeSpan CallerSilence = TimeSpan.FromMinutes(10);

    /// <summary>Fewer callers than this take less space than is worth a query.</summary>
    public const int MinCheckedCallers = 32;

    /// <summary>
    /// What the tenant pays for the journal record of a timer that is due. An occurrence that is skipped runs no
    /// instruction.
    /// </summary>
    private const int TimerFuel = 1000;

    private DateTimeOffset _callersDueAt;

    /// <param name="isRunning">Whether further steps will follow.</param>
    /// <returns>Why the notice cannot be true; null if it can.</returns>
    public string? Record(StepNotice notice, bool isRunning)
    {
        host.Record(notice);
        switch (notice)
        {
            case StepNotice.WentLive reached:
                row.WentLive(reached);
                CheckCallers();
                break;
            case StepNotice.TimerFired:
                Bill(TimerFuel);
                break;
            case StepNotice.Failed failed:
                row.Note(failed, host.Now);
                break;
            case StepNotice.Raised raised:
                row.Note(raised, host.Now);
                break;
            case StepNotice.TasksChanged changed:
                row.Tasks = changed.Tasks;
                break;
            case StepNotice.CallersFound { Callers.Count: >= MinCheckedCallers } found when isRunning:
                host.CheckCallers(found.Callers);
                break;
            case StepNotice.Upgraded upgraded:
                if (inputs.TakeSentOffer() is not { } offer)
                    return "it was upgraded to a version that it had not been offered";
                Bill(upgraded.Fuel);
                row.Note(upgraded, offer);
                activation.PublishUpgrade(offer.Version, upgraded.Rejection);
                break;
        }
        return null;
    }

    /// <summary>Adds a step's fuel to the tenant's usage. Only live work counts against its rate.</summary>
    public void Meter(ProgramState program)
    {
        long fuel = row.Meter(program, host.Now);
        if (program.IsLive)
            host.SpendFuel(fuel);
    }

    /// <summary>Charges fuel that is not part of the program's own count.</summary>
    public void Bill(long fuel)
    {
        if (fuel == 0)
            return;
        row.Bill(fuel);
        host.SpendFuel(fuel);
    }

    /// <summary>Does the periodic work for a program that may otherwise never commit.</summary>
    public void Flush()
    {
        row.FlushUsage();
        if (steps.IsLive)
            CheckCallers();
    }

    /// <summary>Asks the worker for the callers that the program may be able to forget.</summary>
    private void CheckCallers()
    {
        if (steps.Program!.Callers < MinCheckedCallers || host.Now < _callersDueAt)
            return;
        _callersDueAt = host.Now + CallerSilence;
        inputs.Add(new StepInput.FindSilentCallers((host.Now - CallerSilence).ToUnixTimeMilliseconds()));
    }
}
