using System.Collections.Immutable;

namespace Iridium.Actors;

/// <summary>
/// Who runs on this node, and who ran: numbers, names, states. It knows no actors and no clock; the node actor tells
/// it what happens and when. Of those that ended only the latest are kept.
/// </summary>
internal sealed class ProgramTable(int maxLiving, int endedKept)
{
    private readonly Dictionary<long, Entry> _entries = [];
    private readonly Queue<long> _ended = [];

    /// <summary>How many have not ended.</summary>
    public int Living { get; private set; }

    public bool IsFull => Living >= maxLiving;

    /// <summary>Takes a program in. The table must not be full.</summary>
    public void Add(long number, string program, TimeSpan now)
    {
        if (IsFull) throw new InvalidOperationException("Broken invariant: a program was added to a full table.");
        _entries.Add(number, new Entry(program, now));
        Living++;
    }

    public ProgramState? StateOf(long number) => _entries.GetValueOrDefault(number)?.State;

    public long InstructionsOf(long number) => _entries.GetValueOrDefault(number)?.Instructions ?? 0;

    /// <summary>How far a living program is. Late news of one that has ended is ignored.</summary>
    public void Progress(long number, ProgramState state, long instructions, int restarts, string? detail = null)
    {
        if (!_entries.TryGetValue(number, out Entry? entry) || HasEnded(entry.State)) return;
        entry.State = state;
        entry.Instructions = instructions;
        entry.Restarts = restarts;
        entry.Detail = detail;
    }

    /// <summary>A program is over. Only the first end of a program counts.</summary>
    public void End(long number, ProgramState state, int code, long? instructions, TimeSpan now)
    {
        if (!_entries.TryGetValue(number, out Entry? entry) || HasEnded(entry.State)) return;
        entry.State = state;
        entry.Code = code;
        entry.Instructions = instructions ?? entry.Instructions;
        entry.EndedAt = now;
        entry.Detail = null;
        Living--;
        _ended.Enqueue(number);
        while (_ended.Count > endedKept) _entries.Remove(_ended.Dequeue());
    }

    /// <summary>The living first served, then the latest that ended; shown in the order of their numbers.</summary>
    /// <param name="node">The alias of this node.</param>
    /// <param name="omitted">How many did not fit into a message.</param>
    public ImmutableArray<ProgramRow> Rows(string node, TimeSpan now, out int omitted)
    {
        int bytes = 0;
        ImmutableArray<ProgramRow> rows =
        [
            .. _entries
                .OrderBy(pair => HasEnded(pair.Value.State)).ThenByDescending(pair => pair.Key)
                .Select(pair => pair.Value.ToRow(new Pid(node, pair.Key), now))
                .TakeWhile(row => (bytes += MessageLimits.SizeOf(row)) <= MessageLimits.ListBytes)
                .OrderBy(row => row.Pid.Number),
        ];
        omitted = _entries.Count - rows.Length;
        return rows;
    }

    public static bool HasEnded(ProgramState state) =>
        state is ProgramState.Finished or ProgramState.Crashed or ProgramState.Killed
        or ProgramState.Failed or ProgramState.Lost;

    private sealed class Entry(string program, TimeSpan startedAt)
    {
        public ProgramState State { get; set; } = ProgramState.Running;

        public int Code { get; set; }

        public long Instructions { get; set; }

        public int Restarts { get; set; }

        public string? Detail { get; set; }

        public TimeSpan? EndedAt { get; set; }

        public ProgramRow ToRow(Pid pid, TimeSpan now) =>
            new(pid, program, State, Code, Instructions, Restarts, (EndedAt ?? now) - startedAt) { Detail = Detail };
    }
}
