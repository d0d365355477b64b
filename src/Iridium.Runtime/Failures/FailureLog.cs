using Iridium.Palladium;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Runs;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Failures;

/// <summary>Collects the failures of a program that no caller may see, so that none is silent.</summary>
/// <param name="count">The failures before the snapshot.</param>
internal sealed class FailureLog(Journal log, ProgramOutput output, long count)
{
    private List<ReportedFailure>? _untaken;

    public long Count { get; private set; } = count;

    /// <summary>The key of the run that a background task gets if it fails next.</summary>
    public long NextTaskRun => ProgramRun.KeyOfTask(Count + 1);

    public void Report(string function, string type, string message, string traceback, long? run = null, int depth = 0)
    {
        CallResult shortened = CallResult.Failed(FailureKind.Raised, message, type, traceback);
        (_untaken ??= []).Add(new(++Count, shortened.ToFailure(log.Clock.Now, function), run, depth));
    }

    /// <summary>Reports a failure that a replay would not repeat.</summary>
    public void ReportUncounted(string function, CallResult result, long run, int depth) =>
        (_untaken ??= []).Add(new(Count: 0, result.ToFailure(log.Clock.Now, function), run, depth));

    /// <summary>
    /// Reports the failure of a call or task that nobody waits for, and prints it to the program's standard error.
    /// </summary>
    public void ReportUnobserved(string function, CallResult result, long run, int depth)
    {
        string type = result.FailureKind == FailureKind.MissingFunction ? "AttributeError" : result.Type;
        Report(function, type, result.Message, result.Traceback, run, depth);
        string text = result.Traceback.Length > 0 ? result.Traceback : $"{result.Message}\n";
        output.Printed.Add(new VmEffect.Print(text) { IsError = true });
        output.Flush(log.Clock.Now);
    }

    /// <summary>Reports the end of a one-shot program that has failed.</summary>
    public void ReportCrash(Machine machine, LimitFailure limits)
    {
        if (machine.State.Stop == Stop.Raised)
        {
            string message = PythonTraceback.MessageOf(machine);
            Report("", message.Split(':')[0], message, PythonTraceback.Of(machine)!);
        }
        else if (machine is PythonMachine && IsLimit(machine.State.Fault))
        {
            string message = limits.MessageOf("The script", machine.State.Fault);
            Report("", "Crash", message, $"{PythonTraceback.LocationOf(machine)}{message}\n");
        }
        else
            Report("", "Crash", $"The program {machine.State.ToText()}.", PythonTraceback.Of(machine) ?? "");
    }

    private static bool IsLimit(Fault fault) =>
        fault is Fault.HeapLimit or Fault.OutputLimit or Fault.WorkLimit or Fault.FuelLimit;

    /// <summary>
    /// Returns the new failures to log and keep, each with the number of failures so far. A replay repeats them with
    /// the same numbers.
    /// </summary>
    /// <remarks>The number is 0 for a failure that is not counted, and that no replay repeats.</remarks>
    public IReadOnlyList<ReportedFailure> Take()
    {
        IReadOnlyList<ReportedFailure> failures = _untaken ?? (IReadOnlyList<ReportedFailure>)[];
        _untaken = null;
        return failures;
    }
}

/// <param name="Count">The number of failures so far; 0 for one that is not counted.</param>
/// <param name="Run">The key of its run if no caller was waiting, so that the failure is open; otherwise null.</param>
/// <param name="Depth">How many events in a row have caused it.</param>
internal sealed record ReportedFailure(long Count, ProgramFailure Failure, long? Run, int Depth);
