using System.Diagnostics;

namespace Iridium.Actors;

/// <summary>
/// When a program is saved: after so much time if it has worked enough to be worth it, or after so many records. So a
/// node's programs write a bounded part of the time, and compute little again after a crash.
/// </summary>
internal sealed class SaveSchedule(TimeSpan interval)
{
    /// <summary>More records than this are read again after a crash only for a large program.</summary>
    private const int MostRecords = 500;

    /// <summary>A program may take a twentieth of its time to be saved.</summary>
    private const int WorkPerSave = 20;

    /// <summary>A large program is saved more seldom, or it would wear out a disk.</summary>
    private const double BytesPerSecond = 1 << 20;

    private const int SavesPerCleaning = 10;

    private readonly TimeSpan _interval = interval;
    private long _began = Stopwatch.GetTimestamp();
    private TimeSpan _pause = interval;
    private TimeSpan _duration;
    private TimeSpan _worked;
    private int _records;
    private int _saves;
    private long _latest;

    public bool IsSaving { get; private set; }

    /// <summary>Whether the program has done anything since.</summary>
    public bool HasNews => _worked > TimeSpan.Zero || _records > 0;

    public bool IsDue => !IsSaving && Stopwatch.GetElapsedTime(_began) is var since
        && ((_records >= MostRecords && since >= _pause - _interval) || (IsWorthIt && since >= _pause));

    private bool IsWorthIt => _worked > TimeSpan.Zero && _worked >= _duration * WorkPerSave;

    /// <summary>A program that sleeps between its calls saves once in each life: so lives count as saves.</summary>
    public void GoOnFrom(long snapshot, long life) => (_latest, _saves) = (snapshot, (int)(life % SavesPerCleaning));

    public void Work(TimeSpan time) => _worked += time;

    public void AddRecord() => _records++;

    public void Begin(int bytes)
    {
        IsSaving = true;
        _began = Stopwatch.GetTimestamp();
        _worked = TimeSpan.Zero;
        _records = 0;
        _pause = _interval + TimeSpan.FromSeconds(bytes / BytesPerSecond);
    }

    /// <param name="number">Of the snapshot; null if there is none.</param>
    /// <returns>The oldest snapshot that is needed, when it is time to delete what is older. That is the one before the
    /// latest: one may be damaged.</returns>
    public long? End(long? number)
    {
        IsSaving = false;
        _duration = Stopwatch.GetElapsedTime(_began);
        if (number is null) return null;
        long former = _latest;
        _latest = number.Value;
        return ++_saves % SavesPerCleaning == 0 ? former : null;
    }
}
