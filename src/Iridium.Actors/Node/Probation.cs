using System.Diagnostics;
using Iridium.Actors.Runtime;

namespace Iridium.Actors.Node;

/// <summary>One suspect's time as the only suspect that runs on its node; see <see cref="Quarantine"/>.</summary>
internal sealed class Probation : IDisposable
{
    /// <summary>How often to look whether a program that gets no messages has passed.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    private SemaphoreSlim? _slot;
    private long _began;
    private long _inheritedCalls;

    private Probation(SemaphoreSlim slot) => _slot = slot;

    public static async Task<Probation> EnterAsync(SemaphoreSlim slot, CancellationToken cancellationToken)
    {
        await slot.WaitAsync(cancellationToken).ConfigureAwait(false);
        return new Probation(slot);
    }

    /// <summary>Returns whether the program has survived the work that it had when it was activated.</summary>
    public bool IsPassed(ProgramRuntime runtime, ProgramKind kind, bool isPaused)
    {
        if (_began == 0)
            (_began, _inheritedCalls) = (Stopwatch.GetTimestamp(), runtime.Execution.Calls + runtime.Pending);
        TimeSpan elapsed = Stopwatch.GetElapsedTime(_began);
        if (elapsed > Quarantine.MaxProbation)
            return true;
        if (runtime.IsCallingHost)
            return false;
        return runtime.IsIdle
            || runtime.IsWaitingForProgram
            || isPaused
            || (
                kind == ProgramKind.Script
                    ? elapsed > Quarantine.ScriptProbation
                    : runtime.Execution.Calls > _inheritedCalls
            );
    }

    public void Dispose() => Interlocked.Exchange(ref _slot, null)?.Release();
}
