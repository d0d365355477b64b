using System.Security.Cryptography;
using System.Text;

namespace Iridium.Actors.Node;

/// <summary>Keeps the idempotency keys of host calls apart between tenants.</summary>
/// <remarks>
/// A program derives a key from its own state, which an archive can copy or forge. So the node adds the tenant. The key
/// is a hash, so no state can be chosen that leads to another tenant's key.
/// </remarks>
internal static class TenantKeys
{
    /// <summary>Returns the key that host functions get.</summary>
    public static Guid Scope(Guid key, string tenant)
    {
        Span<byte> mask = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(tenant), mask);
        byte[] bytes = key.ToByteArray();
        for (int index = 0; index < bytes.Length; index++)
            bytes[index] ^= mask[index];
        return new Guid(bytes);
    }

    /// <summary>Returns the program's own key, which stays the same if its tenant moves to another name.</summary>
    public static Guid Unscope(Guid key, string tenant) => Scope(key, tenant);
}
