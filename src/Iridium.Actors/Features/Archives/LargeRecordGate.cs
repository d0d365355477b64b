namespace Iridium.Actors.Features.Archives;

/// <summary>
/// Lets the imports of a node take turns with their large records, so that it has only one in memory. It is
/// thread-safe.
/// </summary>
internal sealed class LargeRecordGate
{
    /// <summary>The size from which a record needs a permit.</summary>
    public const int MinBytes = 4 << 20;

    /// <summary>How long a slow client can keep the other imports waiting.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private readonly FairSemaphore<string> _free = new(permits: 1);
    private volatile Permit? _current;

    public async Task<Permit> EnterAsync(string tenant, CancellationToken cancellationToken)
    {
        Task<FairSemaphore<string>.Permit> entered = _free.TakeAsync(tenant, cancellationToken).AsTask();
        while (!entered.IsCompleted)
        {
            Permit? holder = _current;
            await ((Task)entered)
                .WaitAsync(MaxWait, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!entered.IsCompleted)
                holder?.Revoke();
        }
        var permit = new Permit(await entered.ConfigureAwait(false));
        _current = permit;
        return permit;
    }

    public sealed class Permit(FairSemaphore<string>.Permit turn) : IDisposable
    {
        // It has no timer, so it need not be disposed, and can be cancelled after its release.
        private readonly CancellationTokenSource _revoked = new();

        /// <summary>Cancelled when another import has waited too long.</summary>
        public CancellationToken Revoked => _revoked.Token;

        public void Revoke() => _ = _revoked.CancelAsync();

        public void Dispose() => turn.Dispose();
    }
}
