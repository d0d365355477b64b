using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// Python's operations on 64-bit integers, and the tests of whether their results fit. Both engines inline them.
/// </summary>
internal static class Integers
{
    private const MethodImplOptions Inlined = MethodImplOptions.AggressiveInlining;

    [MethodImpl(Inlined)]
    public static bool CanAdd(long x, long y) => ((x ^ (x + y)) & (y ^ (x + y))) >= 0;

    [MethodImpl(Inlined)]
    public static bool CanSubtract(long x, long y) => ((x ^ y) & (x ^ (x - y))) >= 0;

    [MethodImpl(Inlined)]
    public static bool CanMultiply(long x, long y) =>
        (ulong)((x - int.MinValue) | (y - int.MinValue)) <= uint.MaxValue || ProductFits(x, y);

    /// <summary>Whether <see cref="FloorDivide"/> and <see cref="Remainder"/> apply.</summary>
    [MethodImpl(Inlined)]
    public static bool CanDivide(long _, long divisor) => divisor > 0;

    [MethodImpl(Inlined)]
    public static bool CanShiftLeft(long x, long count) => (ulong)count < 64 && x << (int)count >> (int)count == x;

    [MethodImpl(Inlined)]
    public static bool CanShiftRight(long _, long count) => (ulong)count < 64;

    [MethodImpl(Inlined)]
    public static long FloorDivide(long x, long divisor) => ((x >> 63) ^ x) / divisor ^ (x >> 63);

    [MethodImpl(Inlined)]
    public static long Remainder(long x, long divisor) => x - FloorDivide(x, divisor) * divisor;

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool ProductFits(long x, long y) => Math.BigMul(x, y, out long product) == product >> 63;
}
