using System.Numerics;
using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// Combines item hashes into the hash of a tuple or frozenset. The result matches CPython's because programs can print
/// it. String items are hashed with the program's seed. Numbers can be made to collide regardless, and collisions cost
/// fuel.
/// </summary>
internal struct CompoundHash(int count, bool isOrdered)
{
    // The xxHash primes. Each tuple item takes one round.
    private const ulong Prime1 = 0x9E37_79B1_85EB_CA87;
    private const ulong Prime2 = 0xC2B2_AE3D_27D4_EB4F;
    private const ulong Prime5 = 0x27D4_EB2F_1656_67C5;

    private ulong _state = isOrdered ? Prime5 : 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(long item)
    {
        ulong bits = (ulong)item;
        if (isOrdered)
            _state = BitOperations.RotateLeft(_state + bits * Prime2, 31) * Prime1;
        else
            _state ^= (bits ^ bits << 16 ^ 89_869_747) * 3_644_798_167;
    }

    /// <summary>Mixes in the length of a tuple. Slices skip this step.</summary>
    public static long OfLength(int length) => length ^ (long)(Prime5 ^ 3_527_539);

    /// <returns>Never -1, which is not a valid hash in Python.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly long Finish()
    {
        if (isOrdered)
            return (long)_state + OfLength(count) is not -1 and var ordered ? ordered : 1_546_275_796;
        ulong sized = _state ^ ((ulong)count + 1) * 1_927_868_237;
        return (long)((sized ^ sized >> 11 ^ sized >> 25) * 69_069 + 907_133_923) is not -1 and var hash
            ? hash
            : 590_923_713;
    }
}
