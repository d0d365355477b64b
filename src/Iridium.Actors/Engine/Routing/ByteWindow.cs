namespace Iridium.Actors.Engine.Routing;

/// <summary>
/// Flow control for large data on its way through the node. Data stays with its sender until there is room for it, and
/// gets room in the order in which it has asked. It is thread-safe.
/// </summary>
/// <remarks>Nothing that holds room may wait for more, or for a program. The window then always drains.</remarks>
internal sealed class ByteWindow(long capacity)
{
    private readonly LinkedList<Claim> _waiting = [];
    private long _bytes;

    public bool HasWaiting => _waiting.Count > 0;

    /// <summary>Asks for room. Data that exceeds the capacity gets all of it.</summary>
    public Claim Ask(long bytes)
    {
        var claim = new Claim(this, Math.Min(bytes, capacity));
        lock (_waiting)
        {
            _waiting.AddLast(claim);
            Grant();
        }
        return claim;
    }

    /// <summary>Counts data that has arrived, even beyond the capacity.</summary>
    public Claim Hold(long bytes)
    {
        var claim = new Claim(this, bytes);
        lock (_waiting)
            _bytes += claim.Grant();
        return claim;
    }

    private void Grant()
    {
        while (_waiting.First?.Value is { } next && _bytes + next.Bytes <= capacity)
        {
            _waiting.RemoveFirst();
            _bytes += next.Grant();
        }
    }

    private void Release(Claim claim)
    {
        lock (_waiting)
        {
            if (claim.Granted.IsCompleted)
                _bytes -= claim.Bytes;
            else
                _waiting.Remove(claim);
            Grant();
        }
    }

    /// <summary>Room, or a place in the queue for it. It must be disposed exactly once.</summary>
    public sealed class Claim(ByteWindow window, long bytes) : IDisposable
    {
        private readonly TaskCompletionSource _granted = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public long Bytes => bytes;

        public Task Granted => _granted.Task;

        public void Dispose() => window.Release(this);

        internal long Grant()
        {
            _granted.SetResult();
            return bytes;
        }
    }
}
