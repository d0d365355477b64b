using System.Diagnostics.CodeAnalysis;
using System.IO.Hashing;
using System.Text;
using Google.Protobuf;

namespace Iridium.Runtime.Execution;

/// <summary>
/// A program's journal in both directions: during recovery it supplies the stored records, and afterwards it appends
/// new ones.
/// </summary>
/// <remarks>
/// Live, a record can arrive while the machine computes. A replay applies it as early as the order of the records
/// allows. The two agree because the machine observes state that records change only at a
/// <see cref="TrySynchronize">synchronization point</see>, which is itself recorded.
/// </remarks>
internal sealed class Journal(OutputGate gate, ProgramSnapshot snapshot, long sequenceNr)
{
    private readonly Queue<JournalRecord> _replay = [];
    private ClockReading? _openReading;
    private long _recordedSteps = snapshot.Progress?.Steps ?? 0;
    private int _readsLeft;
    private bool _needsEntry;

    public ProgramClock Clock { get; } = new(snapshot.Clock);

    public ProgressCheck Progress { get; } = new(snapshot.Progress);

    public IRuntimeObserver? Observer { get; set; }

    /// <summary>Null unless the program is a copy for a retry.</summary>
    public IRequestTracker? Tracker { get; set; }

    /// <summary>The engine that wrote the latest entry.</summary>
    public Engine Engine { get; private set; } = snapshot.Identity.Engine;

    /// <summary>The <see cref="Identity.Node"/> that wrote the latest entry.</summary>
    public uint Node { get; private set; } = snapshot.Identity.Node;

    /// <summary>
    /// The tenant's name as the program reads it. After an import under another tenant, the journal still has to be
    /// replayed with the old name.
    /// </summary>
    public string Tenant { get; set; } =
        snapshot.Identity.Tenant.Length > 0 ? snapshot.Identity.Tenant : ProgramId.DefaultTenant;

    /// <summary>The latest deletion that the node knows of, which is recorded with the time; null if unknown.</summary>
    public long? LatestDeletion { get; set; }

    public long SequenceNr { get; set; } = sequenceNr;

    /// <summary>Whether recovery has completed, and new records are appended.</summary>
    public bool IsLive { get; private set; }

    /// <summary>Whether the machine has passed a synchronization point since recovery.</summary>
    public bool HasNewReading { get; private set; }

    /// <summary>Whether no stored entry records the latest step.</summary>
    public bool IsBeyondJournal => IsLive || Progress.Steps > _recordedSteps;

    /// <summary>Whether no stored entry records the next step.</summary>
    public bool IsAtEnd => IsLive || Progress.Steps >= _recordedSteps;

    /// <summary>How often a replay has yet to read its current time.</summary>
    public int ReadsLeft => _readsLeft;

    public bool HasMoreToReplay => _replay.Count > 0 || _readsLeft > 0 || Progress.IsBehind;

    public static uint HashOf(string alias) =>
        alias.Length == 0 ? 0 : XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(alias));

    public void Load(JournalEntry entry)
    {
        Invariant.Require(!IsLive, "Stored entries come before all new ones.");
        SequenceNr++;
        foreach (JournalRecord recorded in entry.Records)
        {
            if (recorded.EngineChanged is { } engine)
                Engine = engine;
            else if (recorded.Moved is { } move)
                Node = HashOf(move.Node);
            else if (recorded.Created is null)
                _replay.Enqueue(recorded);
        }
        if (entry.Progress is not { } progress)
            return;
        Progress.Expect(progress, checksFuel: Engine.Equals(Engine.Current));
        _recordedSteps = progress.Steps;
    }

    /// <summary>Takes the next stored record.</summary>
    /// <param name="isBlocked">
    /// If not, a record that the machine must first reach is left. No other may wait, because a one-shot program need
    /// never block again.
    /// </param>
    public bool TryReplay(bool isBlocked, [NotNullWhen(true)] out JournalRecord? recorded)
    {
        bool isDue = _readsLeft == 0 && _replay.TryPeek(out JournalRecord? next) && (isBlocked || !MustBeReached(next));
        recorded = isDue ? _replay.Dequeue() : null;
        if (recorded is not null)
            Tracker?.Replaying(recorded);
        if (recorded?.ClockRead is { } reading)
        {
            Clock.Replay(reading);
            _readsLeft = reading.Count;
        }
        return isDue;
    }

    /// <summary>Returns what has not been replayed yet, as one entry.</summary>
    public JournalEntry Remaining()
    {
        var entry = new JournalEntry();
        if (_readsLeft > 0)
            entry.Records.Add(new JournalRecord { ClockRead = new ClockReading(Clock.Reading) { Count = _readsLeft } });
        entry.Records.AddRange(_replay);
        return entry;
    }

    public void GoLive()
    {
        Invariant.Require(!IsLive, "A program goes live once.");
        IsLive = true;
        if (!Engine.Equals(Engine.Current))
            Record(new JournalRecord { EngineChanged = Engine = Engine.Current });
    }

    /// <summary>Records a move if the program last ran on another node.</summary>
    public void NoteOwner(string alias, bool isFailover, long position)
    {
        uint previous = Node;
        Node = HashOf(alias);
        if (previous == 0 || previous == Node)
            return;
        var move = new Move
        {
            Node = alias,
            IsFailover = isFailover,
            Steps = Progress.Steps,
            Position = position,
        };
        Record(new JournalRecord { Moved = move });
    }

    /// <summary>
    /// Sets the time for what follows. The program reads one time until the next call of this method.
    /// </summary>
    public void Advance(DateTimeOffset now)
    {
        _openReading = null;
        if (IsLive)
            Clock.Advance(now);
    }

    public void Record(JournalRecord record)
    {
        Invariant.Require(IsLive || record.Created is not null, "A replay records nothing.");
        _openReading = record.ClockRead;
        gate.Record(record);
    }

    /// <summary>
    /// Records the time behind a deadline that is set or has passed, so that no later activation's monotonic clock is
    /// earlier.
    /// </summary>
    public void RecordTime() => Record(new JournalRecord { ClockRead = Clock.Read(LatestDeletion) });

    /// <summary>
    /// Reads the clock, which also means that the same records have been applied live and in a replay.
    /// </summary>
    /// <returns>False if a replay must first apply more records.</returns>
    public bool TrySynchronize()
    {
        if (!IsLive)
        {
            if (_readsLeft == 0)
                return false;
            _readsLeft--;
            return true;
        }
        if (Tracker?.TryReadClock() == false)
            return false;
        if (_openReading?.TimerLag != Clock.TimerLag)
            RecordTime();
        _openReading!.Count++;
        HasNewReading = true;
        return true;
    }

    /// <summary>Returns whether the code is aborted at the request that it has reached with this much fuel.</summary>
    /// <param name="isWanted">The decision of a live program. A replay follows the record of it.</param>
    public bool Aborts(long fuel, bool isWanted)
    {
        if (!IsLive)
            return _replay.TryPeek(out JournalRecord? next)
                && next.HasAbortedAt
                && next.AbortedAt == fuel
                && TryReplay(isBlocked: true, out _);
        if (isWanted)
            Record(new JournalRecord { AbortedAt = fuel });
        return isWanted;
    }

    /// <summary>Makes the next commit have an entry with the progress, even one without records.</summary>
    public void RequireEntry()
    {
        _needsEntry = true;
        gate.RequireCommit();
    }

    /// <summary>Makes the next commit record the steps that no entry proves yet.</summary>
    public void RecordProgress()
    {
        if (Progress.Steps > _recordedSteps)
            RequireEntry();
    }

    /// <returns>The serialized entry; null if there is nothing to record.</returns>
    public byte[]? TakeEntry()
    {
        Invariant.Require(IsLive, "A replay commits nothing.");
        List<JournalRecord> records = gate.TakeCommit();
        if (records.Count == 0 && !_needsEntry)
            return null;
        _openReading = null;
        _needsEntry = false;
        _recordedSteps = Progress.Steps;
        SequenceNr++;
        return new JournalEntry { Records = { records }, Progress = Progress.Current }.ToByteArray();
    }

    /// <summary>Notes a step of the program, and checks it against the journal.</summary>
    public void Step(ReadOnlySpan<byte> outcome, long fuel)
    {
        if (Progress.Step(outcome, fuel) is { } difference)
            throw Diverged(difference);
    }

    public ReplayDivergenceException Diverged(string how) =>
        new(
            $"The replay diverged after {Progress.Steps:N0} steps: {how}. "
                + $"Iridium {Engine.ToText()} wrote the journal, and this is "
                + (
                    Engine.Equals(Engine.Current)
                        ? "the same build, so please report it as a bug. "
                            + "Restore the program to an earlier entry, which undoes the later ones, or delete it."
                        : $"{Engine.Current.ToText()}. Resume the program on the version that wrote it and stop "
                            + $"that node gracefully, or delete the program."
                ),
            Engine.Level
        );

    private static bool MustBeReached(JournalRecord record) =>
        record is { ClockRead.Count: > 0 } or { HostCallCompleted: not null } or { HasProgramAddressed: true }
        || record is { Exited: not null } or { HasAbortedAt: true } or { ReplacesState: true };
}
