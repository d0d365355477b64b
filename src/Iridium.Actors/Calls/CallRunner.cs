using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>
/// The life of a started program, durable or not: its statements, then one call after the other, each within its
/// limits. Its owner runs the machine, and asks after each slice whether there is an answer.
/// </summary>
/// <param name="fuel">Instructions that the statements may take, and each call.</param>
internal sealed class CallRunner(Machine machine, ProgramCalls calls, long fuel)
{
    /// <summary>Characters of an exception's text and of its traceback: both travel in one message.</summary>
    private const int LongestText = 10_000;

    /// <summary>The function that is called; null during the statements.</summary>
    public string? Function { get; set; }

    /// <summary>Whether the statements or a call are under way.</summary>
    public bool IsRunning { get; set; } = true;

    /// <summary>The instructions before that.</summary>
    public long Began { get; set; }

    public long FuelLeft => Began + fuel - machine.FuelUsed;

    /// <summary>What a program does and what waits for it, for a list of programs.</summary>
    public static string Describe(string? function, int waiting) =>
        $"in {(function is null ? "its statements" : $"{function}()")}"
        + waiting switch { 0 => "", 1 => ", 1 call waits", _ => $", {waiting} calls wait" };

    /// <returns>Null if it is under way now.</returns>
    public CallMessages.IAnswer? Begin(string function, ReadOnlyMemory<byte> arguments)
    {
        (Function, Began) = (function, machine.FuelUsed);
        try
        {
            calls.Begin(function, arguments);
            IsRunning = true;
            return null;
        }
        catch (MissingFunctionException missing)
        {
            return Failed(CallFailure.NoSuchFunction, missing.Message);
        }
        catch (InvalidDataException wrong)
        {
            return Failed(CallFailure.Raised, wrong.Message, "TypeError");
        }
        catch (LimitException limit)
        {
            return Failed(limit);
        }
    }

    /// <summary>After a slice.</summary>
    /// <returns>Null if the machine has to run on.</returns>
    public CallMessages.IAnswer? Answer()
    {
        RunResult result = machine.State;
        if (!result.Ended) return FuelLeft > 0 ? null : Failed(calls.Abort(Fault.None));
        if (result.Stop == Stop.Crashed) return Failed(calls.Abort(result.Fault));
        if (result.Stop != Stop.Halted) return Failed(calls.Failure());
        if (Function is not null && calls.BeginCollecting()) return null;
        IsRunning = false;
        try
        {
            return new CallMessages.Returned(0, Function is null ? [] : calls.Result(MessageLimits.CallBytes));
        }
        catch (InvalidCastException wrong)
        {
            return Failed(
                CallFailure.Raised, $"{Function}() returned what cannot be sent: {wrong.Message}", "TypeError");
        }
    }

    /// <summary>Ends what is under way, because its time is over.</summary>
    public CallMessages.IAnswer CutOff()
    {
        calls.Abandon();
        return Failed(CallFailure.Timeout, WasCutOff("it was not over in time"));
    }

    private CallMessages.Failed Failed(PythonException failure)
    {
        if (failure is UncaughtException uncaught)
        {
            // Where the statements failed stays to be looked at.
            if (Function is not null) calls.Abandon();
            return Failed(CallFailure.Raised, uncaught.Message, uncaught.Type, uncaught.Traceback);
        }
        string limit = ((LimitException)failure).Limit;
        return Failed(CallFailure.Limit, type: limit, message: WasCutOff(limit switch
        {
            nameof(Limits.Memory) =>
                $"it needs more than {machine.Limits.HeapBytes} bytes of memory (iridium.vm.max-heap-bytes)",
            nameof(Limits.Output) =>
                $"it prints more than {machine.Limits.OutputBytes} bytes (iridium.vm.output.total)",
            _ => $"it takes more than {fuel} instructions (iridium.vm.max-call-fuel)",
        }));
    }

    private string WasCutOff(string why) => Function is null ? why : $"{Function}() was cut off: {why}";

    private CallMessages.Failed Failed(CallFailure reason, string message, string type = "", string traceback = "")
    {
        IsRunning = false;
        return new CallMessages.Failed(0, reason, Short(message), Short(type), Short(traceback));

        static string Short(string text) => text.Length <= LongestText ? text : $"{text[..LongestText]}…";
    }
}
