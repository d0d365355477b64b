using Timer = Iridium.Actors.Records.Timer;

namespace Iridium.Actors;

/// <summary>The calls that a program wants made later: at a time (<c>send</c>), or when another program has ended
/// (<c>watch</c>).</summary>
internal sealed class Agenda
{
    /// <summary>What the calls may take that a program has sent, and that have not run yet.</summary>
    public const int MostBytes = 16 << 20;

    private readonly Dictionary<long, Timer> _all = [];
    private readonly SortedSet<(long Due, long Number)> _byTime = [];
    private readonly Dictionary<string, SortedSet<long>> _byWatched = [];
    private readonly Queue<Timer> _outgoing = [];

    /// <summary>Those that have not rung.</summary>
    public IEnumerable<Timer> Timers => _all.Values;

    /// <summary>Those that have, and are to be delivered in this order.</summary>
    public IReadOnlyCollection<Timer> Outgoing => _outgoing;

    public IReadOnlyCollection<string> Watched => _byWatched.Keys;

    public DateTimeOffset? Due => _byTime.Count == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(_byTime.Min.Due);

    public long Bytes { get; private set; }

    /// <summary>About what a call takes in memory.</summary>
    public static int SizeOf(string function, int argumentBytes) => 500 + 2 * function.Length + argumentBytes;

    public void Add(Timer timer)
    {
        _all.Add(timer.Number, timer);
        Bytes += SizeOf(timer.Function, timer.Arguments.Length);
        if (timer.Watched.Length == 0) _byTime.Add((timer.Due, timer.Number));
        else if (!_byWatched.TryAdd(timer.Watched, [timer.Number])) _byWatched[timer.Watched].Add(timer.Number);
    }

    /// <summary>The numbers of those whose time has come, the first first.</summary>
    public long[] DueAt(DateTimeOffset now) =>
        [.. _byTime.TakeWhile(one => one.Due <= now.ToUnixTimeMilliseconds()).Select(one => one.Number)];

    /// <summary>The same of those that waited for the end of this program.</summary>
    public long[] DueAfter(string program) => [.. _byWatched.GetValueOrDefault(program) ?? []];

    public Timer Ring(long number)
    {
        _all.Remove(number, out Timer? timer);
        Bytes -= SizeOf(timer!.Function, timer.Arguments.Length);
        _byTime.Remove((timer.Due, number));
        if (_byWatched.TryGetValue(timer.Watched, out SortedSet<long>? numbers) && numbers.Remove(number)
            && numbers.Count == 0)
            _byWatched.Remove(timer.Watched);
        return timer;
    }

    public void Post(Timer timer)
    {
        _outgoing.Enqueue(timer);
        Bytes += SizeOf(timer.Function, timer.Arguments.Length);
    }

    /// <summary>The first of <see cref="Outgoing"/> has arrived.</summary>
    public void Delivered()
    {
        Timer timer = _outgoing.Dequeue();
        Bytes -= SizeOf(timer.Function, timer.Arguments.Length);
    }
}
