using Iridium.Vm.Image;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// The clock and the other programs of one test. Time passes only when the test sleeps, waits for a program, or
/// advances it.
/// </summary>
internal abstract class VirtualEnvironment : TimeProvider
{
    /// <summary>Creates the environment of one test.</summary>
    /// <param name="output">Receives what other programs print.</param>
    public delegate VirtualEnvironment Factory(
        VerifiedImage image,
        Limits limits,
        Action<string> output,
        CancellationToken cancellationToken
    );

    /// <summary>The outcome of waiting for a program when nothing is left to happen.</summary>
    public static HostResultData Deadlock { get; } =
        HostResultData.Error(
            "RuntimeError",
            "deadlock: the call waits for something that never happens; use send() to continue without its result"
        );

    /// <summary>Lets the other programs call the test's fakes.</summary>
    public abstract void Share(TestFakes fakes);

    /// <summary>Moves the clock, and runs the other programs as their timers become due.</summary>
    public abstract void Advance(TimeSpan time);

    /// <summary>Performs the request of the module <c>iridium</c> that the test is blocked on.</summary>
    /// <param name="function">The request's name, with its prefix.</param>
    public abstract HostResultData Perform(string function, PythonCalls test);

    /// <summary>Whether a call that <see cref="StartCall"/> has started has no outcome yet.</summary>
    public abstract bool HasCalls { get; }

    /// <summary>Starts a call to a program that a task of the test awaits.</summary>
    /// <param name="number">Identifies it in <see cref="CancelCall"/>.</param>
    /// <param name="done">Receives its outcome.</param>
    public abstract void StartCall(long number, LoopRequest.StartCall call, Action<HostResultData> done);

    /// <summary>Cancels such a call. It still gets an outcome, also if its callee does not end in time.</summary>
    public abstract void CancelCall(long number);

    /// <summary>Runs the other programs until a condition holds, or a time has passed.</summary>
    /// <param name="timeout">Null to give up when nothing is left to happen.</param>
    public abstract void RunUntil(Func<bool> isDone, TimeSpan? timeout);
}
