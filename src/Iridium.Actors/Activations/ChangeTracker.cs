using Iridium.Actors.Protocol;

namespace Iridium.Actors.Activations;

/// <summary>Decides what the steps of one activation mean for the program's live queries.</summary>
internal sealed class ChangeTracker(long instance)
{
    private ProgramState? _previous;
    private long _committedFuel = -1;

    /// <summary>What to announce when the latest commit has succeeded; null before the first.</summary>
    public ProgramChange? OfCommit { get; private set; }

    /// <param name="isLast">Whether the step only hands the program over.</param>
    /// <returns>
    /// What to announce at once, because the program has run on without a new input, and so may never commit that.
    /// </returns>
    public ProgramChange? NoteStep(StepResult result, bool isLast)
    {
        ProgramState program = result.State;
        if (result.Commit is { } commit)
        {
            // A passivation's snapshot has an entry. If that counted, its evaluation would activate the program again.
            bool isUnchanged = isLast && _previous is { NeedsCommit: false } && program.Fuel == _committedFuel;
            OfCommit = new(instance, commit.SequenceNr, isUnchanged ? OfCommit!.ChangedAt : commit.SequenceNr);
            _committedFuel = program.Fuel;
        }
        bool hasRun = _previous is { IsLive: true } && program.Fuel != _previous.Fuel;
        _previous = program;
        return hasRun && result.Commit?.Entry is null && !program.NeedsCommit ? ProgramChange.Now(instance) : null;
    }
}
