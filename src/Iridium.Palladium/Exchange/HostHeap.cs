using System.Security.Cryptography;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Heaps for the temporary values that the host makes of untrusted data, and that never become part of a program.
/// </summary>
internal static class HostHeap
{
    /// <summary>
    /// A table rejects strings that collide, and anyone can find such strings for a seed that is known.
    /// </summary>
    private static readonly int Seed = RandomNumberGenerator.GetInt32(int.MaxValue);

    /// <summary>Like <see cref="Heap.Unlimited"/>, with hashes that cannot be predicted.</summary>
    public static Heap Create() => Heap.Unlimited(Seed);
}
