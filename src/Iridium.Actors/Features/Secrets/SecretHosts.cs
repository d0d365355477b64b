using System.Collections.Concurrent;
using System.IO.Hashing;

namespace Iridium.Actors.Features.Secrets;

/// <summary>
/// Remembers for which hosts a tenant has secrets, so that a request to any other reads nothing. It is thread-safe.
/// </summary>
/// <remarks>
/// A node that had missed a host's first secret would not search that host's responses, and a script could fetch the
/// secret that another node has just sent there. So a secret is sent only after every node has confirmed a revision
/// that includes it.
/// </remarks>
internal sealed class SecretHosts
{
    /// <summary>A hash of the ciphertext of each secret that all nodes are known to look for.</summary>
    private readonly ConcurrentDictionary<string, UInt128> _confirmed = [];

    private volatile Known? _known;

    private sealed record Known(long Revision, HashSet<string> Hosts);

    /// <returns>Null if the hosts have not been read at that revision of the tenant.</returns>
    public bool? Contains(string host, long revision) =>
        _known is { } known && known.Revision == revision ? known.Hosts.Contains(host) : null;

    /// <param name="revision">The tenant's revision before the hosts were read.</param>
    public void Set(IEnumerable<string> hosts, long revision) => _known = new Known(revision, [.. hosts]);

    public bool IsConfirmed(StoredSecret secret) => _confirmed.GetValueOrDefault(secret.Name) == HashOf(secret);

    public void Confirm(StoredSecret secret)
    {
        if (_confirmed.Count > SecretTable.MaxSecrets)
            _confirmed.Clear();
        _confirmed[secret.Name] = HashOf(secret);
    }

    private static UInt128 HashOf(StoredSecret secret) => XxHash128.HashToUInt128(secret.Ciphertext);
}
