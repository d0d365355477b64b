using Microsoft.AspNetCore.Http.Features;

namespace Iridium.AspNetCore.Http;

/// <summary>Cancels an admitted request only when its tenant has a permit, after its client has left.</summary>
/// <remarks>
/// Cancelling costs more than a small call. A client that closes 2,000 connections at once would otherwise put seconds
/// of work ahead of every other tenant's request.
/// </remarks>
internal sealed class ThrottledAbort : IHttpRequestLifetimeFeature, IDisposable
{
    private readonly HttpContext _context;
    private readonly IHttpRequestLifetimeFeature? _server;
    private readonly Func<Task> _throttle;
    private readonly CancellationTokenRegistration _registration;
    private readonly CancellationTokenSource _cancellation = new();
    private readonly CancellationToken _closed;

    /// <summary>Replaces the server's feature until it is disposed.</summary>
    /// <param name="throttle">Waits for a permit.</param>
    public ThrottledAbort(HttpContext context, Func<Task> throttle)
    {
        _context = context;
        _throttle = throttle;
        _closed = context.RequestAborted;
        _server = context.Features.Get<IHttpRequestLifetimeFeature>();
        _registration = _closed.UnsafeRegister(static abort => _ = ((ThrottledAbort)abort!).CancelAsync(), this);
        context.Features.Set<IHttpRequestLifetimeFeature>(this);
    }

    /// <remarks>Code that asks is running anyway, and must not take a broken connection for a bug.</remarks>
    public CancellationToken RequestAborted
    {
        get => _closed.IsCancellationRequested ? _closed : _cancellation.Token;
        set => throw new NotSupportedException("The token of an admitted request cannot be replaced.");
    }

    public void Abort() => _server?.Abort();

    /// <remarks>The source has no timer to release, and a later permit may still cancel it.</remarks>
    public void Dispose()
    {
        _registration.Dispose();
        _context.Features.Set(_server);
    }

    private async Task CancelAsync()
    {
        await _throttle();
        await _cancellation.CancelAsync();
    }
}
