using Iridium.Actors.Protocol;

namespace Iridium.Actors.Operations;

/// <summary>
/// What a node knows of an instance that has live queries. It decides when their values may be out of date, and has no
/// I/O or clock. It is thread-safe.
/// </summary>
internal sealed class FollowedProgram(ProgramId id, long sequence)
{
    private readonly Lock _lock = new();
    private long _sequence = sequence;
    private long _changes = 1;
    private TaskCompletionSource? _changed;

    public ProgramId Id => id;

    /// <summary>Whether it was offered a version, which its node may not have known at the last evaluation.</summary>
    public bool IsRedeployed { get; set; }

    /// <summary>Its feeds. Only <see cref="LiveQueries"/> uses them, under its own lock.</summary>
    public Dictionary<(string? Expression, int Run), LiveFeed> Feeds { get; } = [];

    /// <summary>The latest journal entry that it knows of, and a count of the reasons to evaluate.</summary>
    public (long Sequence, long Changes) Position
    {
        get
        {
            lock (_lock)
                return (_sequence, _changes);
        }
    }

    /// <summary>Completes when there is a reason to evaluate after those that an evaluation has covered.</summary>
    public Task WaitAsync(long covered)
    {
        lock (_lock)
        {
            return _changes > covered
                ? Task.CompletedTask
                : (_changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    public void Note(ProgramChange change)
    {
        lock (_lock)
        {
            if (change.ChangedAt > _sequence)
                Invalidate();
            _sequence = Math.Max(_sequence, change.Sequence);
        }
    }

    /// <summary>Takes the store's word, even if it has gone back in time, unless a notice has overtaken it.</summary>
    /// <param name="known">The sequence number of the <see cref="Position"/> before the store was read.</param>
    public void Correct(long known, long stored)
    {
        lock (_lock)
        {
            if (_sequence != known || stored == known)
                return;
            _sequence = stored;
            Invalidate();
        }
    }

    public void Invalidate()
    {
        lock (_lock)
        {
            _changes++;
            _changed?.SetResult();
            _changed = null;
        }
    }
}
