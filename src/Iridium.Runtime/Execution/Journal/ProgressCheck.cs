using System.IO.Hashing;
using System.Numerics;

namespace Iridium.Runtime.Execution;

/// <summary>
/// Keeps a running checksum of a program's steps, and compares a replay with the progress that the journal recorded.
/// </summary>
internal sealed class ProgressCheck(Progress? restored)
{
    private readonly Queue<(Progress Progress, bool ChecksFuel)> _expected = [];
    private uint _checksum = restored?.Checksum ?? 0;
    private long _fuel = restored?.Fuel ?? 0;

    public long Steps { get; private set; } = restored?.Steps ?? 0;

    /// <summary>Whether the replay has yet to repeat a recorded step.</summary>
    public bool IsBehind => _expected.Count > 0;

    public Progress Current =>
        new()
        {
            Steps = Steps,
            Checksum = _checksum,
            Fuel = _fuel,
        };

    /// <param name="checksFuel">False if another engine, whose prices may differ, recorded the progress.</param>
    public void Expect(Progress progress, bool checksFuel)
    {
        if (progress.Steps > Steps)
            _expected.Enqueue((progress, checksFuel));
    }

    /// <returns>How the step differs from the recorded one; null if it does not.</returns>
    public string? Step(ReadOnlySpan<byte> outcome, long fuel)
    {
        Steps = Steps + 1;
        _fuel = fuel;
        _checksum = BitOperations.Crc32C(_checksum, Crc32.HashToUInt32(outcome)) + 1;
        while (_expected.TryPeek(out (Progress Progress, bool ChecksFuel) next) && next.Progress.Steps == Steps)
        {
            _expected.Dequeue();
            if (next.Progress.Checksum != _checksum)
                return "a call has another result than it had";
            if (next.ChecksFuel && next.Progress.Fuel != fuel)
                return $"it used {fuel:N0} fuel where it had used {next.Progress.Fuel:N0}";
        }
        return null;
    }
}
