using System.Net;
using System.Net.Sockets;
using Iridium.Palladium.Host;

namespace Iridium.Actors.Features.HttpRequests;

/// <summary>Looks up host names outside the thread pool, a few at a time for each tenant. It is thread-safe.</summary>
/// <remarks>
/// On Linux, <c>Dns.GetHostAddressesAsync</c> blocks a thread of the pool until the name's DNS server answers, and a
/// tenant can own that server. A managed DNS client would ignore the hosts file and the system's other sources.
/// </remarks>
/// <param name="resolve">Blocks until it has the addresses, and cannot be cancelled.</param>
internal sealed class NameLookups(Func<string, IPAddress[]> resolve)
{
    public const int MaxPerTenant = 16;

    /// <summary>The threads that any tenant can take. While they are all blocked, each tenant has only one.</summary>
    public const int MaxShared = 128;

    private readonly FairSemaphore<string> _threads = new(MaxShared, MaxPerTenant) { MayExceed = (_, own) => own == 0 };

    /// <summary>Many requests to one slow name must leave room for the tenant's other names.</summary>
    private readonly FairSemaphore<string> _ofName = new(permitsOfParty: MaxPerTenant / 2);

    /// <param name="tenant">Empty for a name in the node's own settings.</param>
    /// <returns>No address if the host is not found.</returns>
    public async Task<IPAddress[]> FindAsync(string tenant, string host, CancellationToken cancellationToken) =>
        IPAddress.TryParse(host, out IPAddress? literal)
            ? [literal]
            : await LookUpAsync(tenant, host, cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);

    /// <remarks>
    /// A lookup counts until its thread is free. The limit on host calls is not enough, because a request with a short
    /// timeout ends earlier, and would leave a blocked thread behind each time.
    /// </remarks>
    private async Task<IPAddress[]> LookUpAsync(string tenant, string host, CancellationToken cancellationToken)
    {
        using var ofName = await _ofName.TakeAsync($"{tenant}/{host}", cancellationToken).ConfigureAwait(false);
        using var thread = await _threads.TakeAsync(tenant, cancellationToken).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            Task<object?> lookup = BlockingThreads.Run(() => Task.FromResult<object?>(resolve(host)));
            return (IPAddress[])(await lookup.ConfigureAwait(false))!;
        }
        catch (Exception missing) when (missing is SocketException or ArgumentException)
        {
            return [];
        }
    }
}
