using System.Text;
using Google.Protobuf;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>
/// What is committed of one program in the <see cref="CrashingWorld"/>. It checks that each commit continues the last.
/// </summary>
internal sealed class SimulatedStore
{
    private readonly Dictionary<CallKey, CallResult> _results = [];
    private readonly StringBuilder _output = new();

    public List<(long SequenceNr, ReadOnlyMemory<byte> Data)> Entries { get; } = [];

    public List<(long SequenceNr, ReadOnlyMemory<byte> Data)> Snapshots { get; } = [];

    public string Output => _output.ToString();

    public void Write(RuntimeCommit commit)
    {
        if (commit.Entry is not null)
            Entries.Add((Entries.Count + 1, commit.Entry));
        Assert.Equal(Entries.Count, commit.SequenceNr);
        if (commit.Snapshot is not null)
        {
            Assert.NotNull(commit.Entry);
            Snapshots.Add((commit.SequenceNr, commit.Snapshot));
        }
        Assert.Distinct(commit.Results.Select(one => one.Key));
        foreach ((CallKey key, CallResult result) in commit.Results)
        {
            if (_results.TryGetValue(key, out CallResult? earlier))
                Assert.Equal((earlier.Failure, earlier.Value), (result.Failure, result.Value));
            _results[key] = CallResult.Parser.ParseFrom(result.ToByteArray());
        }
        foreach (OutputChunk chunk in commit.Output)
        {
            Assert.Equal(_output.Length, chunk.Offset);
            _output.Append(chunk.Text);
        }
    }

    public CallResult? FindResult(CallKey key) => _results.GetValueOrDefault(key);

    /// <summary>Deletes all results, as the store does after their retention.</summary>
    public void ExpireResults() => _results.Clear();

    /// <summary>Restores the program from its latest snapshot.</summary>
    public ProgramRuntime Recover(ProgramContext context) =>
        Snapshots is [.., var (sequenceNr, snapshot)]
            ? ProgramRuntime.Recover(
                context,
                snapshot,
                sequenceNr,
                Entries.Skip((int)sequenceNr).Select(entry => entry.Data),
                _output.Length
            )
            : ProgramRuntime.Recover(context, null, 0, Entries.Select(entry => entry.Data), _output.Length);
}
