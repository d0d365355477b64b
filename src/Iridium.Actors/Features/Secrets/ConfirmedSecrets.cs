using System.Collections.Concurrent;
using System.IO.Hashing;

namespace Iridium.Actors.Features.Secrets;

/// <summary>The secrets of a tenant that all nodes are known to look for. It is thread-safe.</summary>
/// <remarks>
/// A node searches only the responses of the hosts in its view of the tenant. If it had missed a host's first secret, a
/// script could fetch the secret that another node has just sent there. So a secret is sent only after every node has
/// confirmed a revision that includes it.
/// </remarks>
internal sealed class ConfirmedSecrets
{
    /// <summary>A hash of the ciphertext of each, by its name.</summary>
    private readonly ConcurrentDictionary<string, UInt128> _confirmed = [];

    public bool Contains(StoredSecret secret) => _confirmed.GetValueOrDefault(secret.Name) == HashOf(secret);

    public void Add(StoredSecret secret)
    {
        if (_confirmed.Count > SecretTable.MaxSecrets)
            _confirmed.Clear();
        _confirmed[secret.Name] = HashOf(secret);
    }

    private static UInt128 HashOf(StoredSecret secret) => XxHash128.HashToUInt128(secret.Ciphertext);
}
