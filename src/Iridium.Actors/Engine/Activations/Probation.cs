using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Decides when a suspect has survived the work that it had when it was activated; see <see cref="Quarantine"/>.
/// </summary>
internal sealed class Probation(Activation activation, CatalogRow row, StepChannel steps, IActivationHost host)
{
    /// <summary>How often to look whether a program that gets no messages has passed.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    private bool _hasTurn = activation.Crashes is { IsOnProbation: true };
    private long? _began;
    private long _inheritedCalls;

    /// <summary>Has the next commit clear the program's marker, if it has passed.</summary>
    /// <param name="isHeldBack">Whether a limit has held back its latest step.</param>
    public void Check(bool isHeldBack)
    {
        // A suspect has not passed while it is in a step, which may be the one that ends its worker.
        if (!_hasTurn || !steps.IsCautious || steps.IsInFlight || steps.Program is not { IsLive: true } program)
            return;
        if (IsPassed(program, isHeldBack && program.CanRun, host.Milliseconds))
            row.PassProbation();
    }

    /// <summary>The next group of suspects starts only when the markers of this one are cleared in the store.</summary>
    public void NoteCommitted(ProgramCommit commit)
    {
        if (!_hasTurn || commit.State?.Crashes is not { IsOnProbation: false })
            return;
        Coverage.Reach(RareBranch.ProbationPassed);
        _hasTurn = false;
        host.EndProbation();
    }

    /// <param name="milliseconds">A monotonic clock.</param>
    private bool IsPassed(ProgramState program, bool isPaused, long milliseconds)
    {
        if (_began is null)
        {
            _began = milliseconds;
            _inheritedCalls = program.Calls + program.Pending;
        }
        var elapsed = TimeSpan.FromMilliseconds(milliseconds - _began.Value);
        if (elapsed > Quarantine.MaxProbation)
            return true;
        if (program.IsCallingHost)
            return false;
        bool hasProgressed =
            activation.Template.ProgramKind == ProgramKind.OneShot
                ? elapsed > Quarantine.OneShotProbation
                : program.Calls > _inheritedCalls;
        return program.IsIdle || program.IsWaitingForProgram || isPaused || hasProgressed;
    }
}
