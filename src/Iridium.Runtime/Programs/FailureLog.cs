using Iridium.Palladium;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Programs;

/// <summary>Collects the failures of a program that no caller may see, so that none is silent.</summary>
/// <param name="count">The failures before the snapshot.</param>
internal sealed class FailureLog(EventLog log, ProgramOutput output, long count)
{
    private List<(long, ProgramFailure)>? _untaken;

    public long Count { get; private set; } = count;

    public void Report(string function, string type, string message, string traceback)
    {
        CallResult shortened = CallResult.Failed(FailureKind.Raised, message, type, traceback);
        (_untaken ??= []).Add(
            (
                ++Count,
                new ProgramFailure(log.Clock.Now, function, shortened.Type, shortened.Message, shortened.Traceback)
            )
        );
    }

    /// <summary>Reports a failure that a replay would not repeat.</summary>
    public void ReportUncounted(string function, CallResult result) =>
        (_untaken ??= []).Add(
            (0, new ProgramFailure(log.Clock.Now, function, result.Type, result.Message, result.Traceback))
        );

    /// <summary>
    /// Reports the failure of a call or task that nobody waits for, and prints it to the program's standard error.
    /// </summary>
    public void ReportUnobserved(string function, CallResult result)
    {
        Report(
            function,
            result.FailureKind == FailureKind.MissingFunction ? "AttributeError" : result.Type,
            result.Message,
            result.Traceback
        );
        output.Printed.Add(
            new VmEffect.Print(result.Traceback.Length > 0 ? result.Traceback : $"{result.Message}\n")
            {
                IsError = true,
            }
        );
        output.Flush(log.Clock.Now);
    }

    /// <summary>Reports the end of a script that has failed.</summary>
    public void ReportCrash(Machine machine, LimitFailure limits)
    {
        if (machine.State.Stop == Stop.Raised)
        {
            string message = PythonTraceback.MessageOf(machine);
            Report("", message.Split(':')[0], message, PythonTraceback.Of(machine)!);
        }
        else if (
            machine is
            {
                Values: not null,
                State.Fault: Fault.HeapLimit or Fault.OutputLimit or Fault.WorkLimit or Fault.FuelLimit
            }
        )
        {
            string message = limits.MessageOf("The script", machine.State.Fault);
            Report("", "Crash", message, $"{PythonTraceback.LocationOf(machine)}{message}\n");
        }
        else
            Report("", "Crash", $"The program {machine.State.ToText()}.", PythonTraceback.Of(machine) ?? "");
    }

    /// <summary>
    /// Returns the new failures to log and keep, each with the number of failures so far. A replay repeats them with
    /// the same numbers.
    /// </summary>
    /// <remarks>The number is 0 for a failure that is not counted, and that no replay repeats.</remarks>
    public IReadOnlyList<(long Count, ProgramFailure Failure)> Take()
    {
        (IReadOnlyList<(long, ProgramFailure)> failures, _untaken) = (
            _untaken ?? (IReadOnlyList<(long, ProgramFailure)>)[],
            null
        );
        return failures;
    }
}
