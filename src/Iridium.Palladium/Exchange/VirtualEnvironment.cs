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

    /// <summary>Moves the clock, and runs the other programs as their timers become due.</summary>
    public abstract void Advance(TimeSpan time);

    /// <summary>Performs the request of the module <c>iridium</c> that the test is blocked on.</summary>
    /// <param name="function">The request's name, with its prefix.</param>
    public abstract HostResultData Perform(string function, ProgramCalls test);
}
