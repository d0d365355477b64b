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
    private static readonly int Seed = UnpredictableNumber();

    /// <remarks>
    /// A GUID's first four bytes come from the system's secure generator. <c>RandomNumberGenerator</c> would need
    /// OpenSSL, which a native worker does not have.
    /// </remarks>
    public static int UnpredictableNumber() => BitConverter.ToInt32(Guid.NewGuid().ToByteArray());

    /// <summary>Like <see cref="Heap.Unlimited"/>, with hashes that cannot be predicted.</summary>
    public static Heap Create() => Heap.Unlimited(Seed);
}
