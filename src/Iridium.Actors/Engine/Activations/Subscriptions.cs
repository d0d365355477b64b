using System.Collections.Immutable;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;
using Iridium.Vm.Values;

namespace Iridium.Actors.Engine.Activations;

/// <summary>The recent output and exits of an active program, and the subscribers who poll for them.</summary>
/// <param name="start">The offset of the first output that this activation will release.</param>
/// <param name="template">What every response says about the program's owner.</param>
internal sealed class Subscriptions(long start, Updates template)
{
    /// <summary>
    /// The characters that are kept in memory. A script pauses when a subscriber is half as far behind.
    /// </summary>
    private const int MaxBuffered = 512 << 10;

    /// <summary>The characters of one response: at three bytes each, they fit into a frame.</summary>
    private const int MaxBatch = 24 << 10;

    /// <summary>The overhead of each chunk, in characters, which counts against both limits.</summary>
    private const int ChunkOverhead = 32;

    /// <summary>Lets a slow subscriber see recent exits, without growing with every restart.</summary>
    private const int MaxExits = 16;

    /// <summary>Bounds the memory and the replies that subscribers can demand of one program.</summary>
    private const int MaxSubscribers = 1000;

    /// <summary>A subscriber that has not polled for this long no longer holds the program back.</summary>
    private const long LeaseMilliseconds = 10_000;

    private readonly List<OutputChunk> _chunks = [];
    private readonly List<(ProgramEffect.Exited Exited, long Offset)> _exits = [];
    private readonly Dictionary<long, Subscriber> _subscribers = [];
    private long _inputRequest;
    private long _fuel;
    private int _run;

    private sealed record Subscriber(ReadUpdates Cursor, Requester? Parked, long SeenAt);

    /// <param name="now">A monotonic clock in milliseconds, here and below.</param>
    public bool HasSubscribers(long now) => _subscribers.Values.Any(subscriber => IsLive(subscriber, now));

    /// <summary>Whether more output could push out what a subscriber has not read.</summary>
    public bool IsSubscriberBehind(long now) =>
        _subscribers.Count > 0
        && _subscribers.Values.Any(subscriber =>
            IsLive(subscriber, now) && SizeFrom(IndexOf(subscriber.Cursor.Offset)) > MaxBuffered / 2
        );

    /// <summary>The offset after the output that has been released.</summary>
    public long End { get; private set; } = start;

    public long Bytes => 2 * SizeFrom(0);

    private long Start => _chunks.Count > 0 ? _chunks[0].Offset : End;

    public void Add(OutputChunk chunk)
    {
        _chunks.Add(chunk);
        End = chunk.End;
        if (SizeFrom(0) <= MaxBuffered + MaxBuffered / 4)
            return;
        int kept = 0;
        while (SizeFrom(kept) > MaxBuffered)
            kept++;
        _chunks.RemoveRange(0, kept);
    }

    /// <param name="replaces">Whether it takes the place of an existing final exit.</param>
    public void Add(ProgramEffect.Exited exited, bool replaces = true)
    {
        if (!replaces && _exits is [.., { Exited.IsFinal: true }])
            return;
        _exits.RemoveAll(earlier => earlier.Exited.Exit.Run == exited.Exit.Run);
        _exits.Add((exited, End));
        if (_exits.Count > MaxExits)
            _exits.RemoveAt(0);
    }

    public void Started(int run)
    {
        _run = run;
        // An instance that has freed its name starts again after its final exit.
        _exits.RemoveAll(one => one.Exited.IsFinal && one.Exited.Exit.Run < run);
    }

    public void Update(long inputRequest, long fuel)
    {
        _inputRequest = inputRequest;
        _fuel = fuel;
    }

    /// <returns>The new output and exits; <see cref="Accepted"/> if there are none, and the poll is parked.</returns>
    public IResponse Poll(Requester requester, ReadUpdates cursor, long now)
    {
        Updates updates = Read(cursor);
        if (cursor.Subscriber == 0)
            return updates;
        foreach (long expired in _subscribers.Where(one => !IsLive(one.Value, now)).Select(one => one.Key).ToArray())
            _subscribers.Remove(expired);
        if (_subscribers.Count >= MaxSubscribers && !_subscribers.ContainsKey(cursor.Subscriber))
            return new Busy($"it has {MaxSubscribers:N0} subscribers");
        bool isNews = IsNews(updates, cursor);
        // A late copy of an earlier poll must not displace the poll that the subscriber is waiting for.
        bool isLateCopy =
            _subscribers.GetValueOrDefault(cursor.Subscriber) is { Parked: not null } known
            && known.Cursor.Offset > cursor.Offset;
        if (!isLateCopy)
            _subscribers[cursor.Subscriber] = new Subscriber(cursor, isNews ? null : requester, now);
        return isNews ? updates : new Accepted();
    }

    public void Remove(long subscriber) => _subscribers.Remove(subscriber);

    /// <summary>Returns the responses to the parked polls that have new output or exits.</summary>
    public (Requester To, Updates Updates)[] TakeResponses()
    {
        if (_subscribers.Count == 0)
            return [];
        List<(Requester, Updates)> responses = [];
        foreach (Subscriber subscriber in _subscribers.Values.ToArray())
        {
            if (subscriber.Parked is null)
                continue;
            Updates updates = Read(subscriber.Cursor);
            if (!IsNews(updates, subscriber.Cursor))
                continue;
            responses.Add((subscriber.Parked, updates));
            _subscribers[subscriber.Cursor.Subscriber] = subscriber with { Parked = null };
        }
        return [.. responses];
    }

    private static bool IsLive(Subscriber subscriber, long now) => now - subscriber.SeenAt < LeaseMilliseconds;

    private static bool IsNews(Updates updates, ReadUpdates cursor) =>
        updates.Output.Length > 0
        || updates.Exit is not null
        || updates.Run > cursor.Run
        || updates.Node != cursor.Node
        || updates.Start > cursor.Offset
        || (updates.InputRequest != 0 && updates.InputRequest != cursor.InputRequest);

    private Updates Read(ReadUpdates cursor)
    {
        // A new subscriber is not told of earlier runs that ended before its offset.
        int next = _exits.FindIndex(one =>
            one.Exited.IsFinal
            || (one.Exited.Exit.Run > cursor.Exits && (cursor.Run > 0 || one.Offset >= cursor.Offset))
        );
        long limit = next < 0 ? End : _exits[next].Offset;
        ImmutableArray<OutputChunk>.Builder output = ImmutableArray.CreateBuilder<OutputChunk>();
        int index = IndexOf(cursor.Offset);
        for (int size = 0; index < _chunks.Count && _chunks[index].Offset < limit && size < MaxBatch; index++)
        {
            output.Add(_chunks[index]);
            size += _chunks[index].Text.Length + ChunkOverhead;
        }
        bool isCaughtUp = index == _chunks.Count || _chunks[index].Offset >= limit;
        ProgramEffect.Exited? exited = isCaughtUp && next >= 0 ? _exits[next].Exited : null;
        return template with
        {
            Start = Start,
            End = End,
            Fuel = _fuel,
            Output = output.DrainToImmutable(),
            Exit = exited?.Exit,
            IsFinal = exited?.IsFinal ?? false,
            Run = next < 0 ? _run : _exits[next].Exited.Exit.Run,
            InputRequest = isCaughtUp && next < 0 ? _inputRequest : 0,
        };
    }

    /// <summary>Returns the index of the first chunk that ends after an offset.</summary>
    private int IndexOf(long offset) =>
        Bisection.CountLeading(_chunks.Count, (Chunks: _chunks, offset), static (at, index) =>
            at.Chunks[index].End <= at.offset
        );

    private long SizeFrom(int index) =>
        index >= _chunks.Count ? 0 : End - _chunks[index].Offset + (long)ChunkOverhead * (_chunks.Count - index);
}
