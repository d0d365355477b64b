using Iridium.Palladium;

namespace Iridium.Actors.Features.HttpRequests;

/// <summary>Ends a request that takes too long, and knows whether its server can have received it.</summary>
internal sealed class HttpDeadline : IDisposable
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _total;
    private readonly CancellationTokenSource _source;
    private readonly double _seconds;
    private readonly double? _connectSeconds;
    private double _phaseSeconds;
    private bool _hasSent;

    /// <param name="connectSeconds">The time to connect; null if <paramref name="seconds"/> includes it.</param>
    /// <param name="longest">The limit of all phases together.</param>
    public HttpDeadline(double seconds, double? connectSeconds, TimeSpan longest, CancellationToken cancellationToken)
    {
        _seconds = seconds;
        _connectSeconds = connectSeconds;
        _total = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _total.CancelAfter(longest);
        _source = CancellationTokenSource.CreateLinkedTokenSource(_total.Token);
        Token = _source.Token;
        BeginPhase(seconds);
    }

    public CancellationToken Token { get; }

    /// <summary>Starts the time to connect. Reading secrets and getting an access token must not use it up.</summary>
    public void BeginConnecting()
    {
        lock (_lock)
        {
            Token.ThrowIfCancellationRequested();
            if (!_hasSent && _connectSeconds is { } seconds)
                BeginPhase(seconds);
        }
    }

    /// <summary>Must precede the first byte. It throws after the deadline, so an unsent request stays unsent.</summary>
    public void BeginSending()
    {
        lock (_lock)
        {
            Token.ThrowIfCancellationRequested();
            if (!_hasSent && _connectSeconds is not null)
                BeginPhase(_seconds);
            _hasSent = true;
        }
    }

    /// <summary>Returns the failure of a request whose deadline has passed.</summary>
    public HostException ToFailure(string host)
    {
        lock (_lock)
        {
            string type = _hasSent ? HttpFailure.Late : HttpFailure.LateToConnect;
            return HostException.As(type, $"{host} did not respond within {_phaseSeconds} s");
        }
    }

    public void Dispose()
    {
        _source.Dispose();
        _total.Dispose();
    }

    private void BeginPhase(double seconds)
    {
        _phaseSeconds = seconds;
        _source.CancelAfter(TimeSpan.FromSeconds(seconds));
    }
}
