using Iridium.Palladium;

namespace Iridium.Actors.HostModules;

/// <summary>Ends a request that takes too long, and knows whether its server can have received it.</summary>
internal sealed class HttpDeadline : IDisposable
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _source;
    private readonly double _seconds;
    private readonly double? _connectSeconds;
    private bool _hasSent;

    /// <param name="connectSeconds">The time until it is sent; null if <paramref name="seconds"/> includes it.</param>
    public HttpDeadline(double seconds, double? connectSeconds, CancellationToken cancellationToken)
    {
        _seconds = seconds;
        _connectSeconds = connectSeconds;
        _source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _source.CancelAfter(TimeSpan.FromSeconds(connectSeconds ?? seconds));
        Token = _source.Token;
    }

    public CancellationToken Token { get; }

    /// <summary>Must precede the first byte. It throws after the deadline, so an unsent request stays unsent.</summary>
    public void BeginSending()
    {
        lock (_lock)
        {
            Token.ThrowIfCancellationRequested();
            if (!_hasSent && _connectSeconds is not null)
                _source.CancelAfter(TimeSpan.FromSeconds(_seconds));
            _hasSent = true;
        }
    }

    /// <summary>Returns the failure of a request whose deadline has passed.</summary>
    public HostException ToFailure(string host)
    {
        lock (_lock)
        {
            string type = _hasSent ? HttpFailure.Late : HttpFailure.LateToConnect;
            double seconds = _hasSent ? _seconds : _connectSeconds ?? _seconds;
            return HostException.As(type, $"{host} did not respond within {seconds} s");
        }
    }

    public void Dispose() => _source.Dispose();
}
