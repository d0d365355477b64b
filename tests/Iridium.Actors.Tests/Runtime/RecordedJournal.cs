using System.Text;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>What a <see cref="DrivenProgram"/> has committed.</summary>
internal sealed class RecordedJournal
{
    private readonly Dictionary<CallKey, CallResult> _results = [];
    private readonly StringBuilder _output = new();

    public List<StoredEntry> Entries { get; } = [];

    public List<StoredEntry> Snapshots { get; } = [];

    public string Output => _output.ToString();

    public void Write(RuntimeCommit commit)
    {
        if (commit.Entry is not null)
            Entries.Add(new StoredEntry(commit.SequenceNr, DateTimeOffset.UnixEpoch, commit.Entry));
        if (commit.Snapshot is not null)
            Snapshots.Add(new StoredEntry(commit.SequenceNr, DateTimeOffset.UnixEpoch, commit.Snapshot));
        foreach ((CallKey key, CallResult result) in commit.Results)
            _results[key] = result.Clone();
        _output.AppendJoin("", commit.Output.Select(chunk => chunk.Text));
    }

    public CallResult? FindResult(CallKey key) => _results.GetValueOrDefault(key);

    /// <summary>Restores the program from its latest snapshot.</summary>
    public ProgramRuntime Recover(ProgramContext context)
    {
        StoredEntry? latest = Snapshots.Count > 0 ? Snapshots[^1] : null;
        StoredEntry[] entries = [.. Entries.Skip((int)(latest?.SequenceNr ?? 0))];
        return ProgramRuntime.Recover(context, new StoredProgram(latest, entries, _output.Length));
    }
}
