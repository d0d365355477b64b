namespace Iridium.Actors.Activations;

/// <summary>
/// Decides when a suspect has survived the work that it had when it was activated; see <see cref="Quarantine"/>.
/// </summary>
internal sealed class Probation(ProgramKind kind)
{
    /// <summary>How often to look whether a program that gets no messages has passed.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    private long? _began;
    private long _inheritedCalls;

    /// <param name="milliseconds">A monotonic clock.</param>
    public bool IsPassed(ProgramState program, bool isPaused, long milliseconds)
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
            kind == ProgramKind.Script ? elapsed > Quarantine.ScriptProbation : program.Calls > _inheritedCalls;
        return program.IsIdle || program.IsWaitingForProgram || isPaused || hasProgressed;
    }
}
