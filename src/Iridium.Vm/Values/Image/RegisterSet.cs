using System.Numerics;

namespace Iridium.Vm.Values;

/// <summary>A set of a frame's 255 registers, such as those that are live or definitely assigned.</summary>
internal readonly record struct RegisterSet(ulong A, ulong B, ulong C, ulong D)
{
    /// <summary>
    /// The set for unreachable code, such as after a <c>return</c>, where everything counts as assigned.
    /// </summary>
    public static readonly RegisterSet All = new(~0UL, ~0UL, ~0UL, ~0UL);

    /// <summary>The highest register plus one, or 0 for an empty set.</summary>
    public int End =>
        D != 0 ? 256 - BitOperations.LeadingZeroCount(D)
        : C != 0 ? 192 - BitOperations.LeadingZeroCount(C)
        : B != 0 ? 128 - BitOperations.LeadingZeroCount(B)
        : 64 - BitOperations.LeadingZeroCount(A);

    public static RegisterSet operator &(RegisterSet left, RegisterSet right) =>
        new(left.A & right.A, left.B & right.B, left.C & right.C, left.D & right.D);

    public static RegisterSet operator |(RegisterSet left, RegisterSet right) =>
        new(left.A | right.A, left.B | right.B, left.C | right.C, left.D | right.D);

    public static RegisterSet operator ~(RegisterSet set) => new(~set.A, ~set.B, ~set.C, ~set.D);

    public bool Contains(int register) => (Word(register) >> register & 1) != 0;

    public RegisterSet With(int register) => this | Of(register);

    public RegisterSet Without(int register) => this & ~Of(register);

    private ulong Word(int register) =>
        (register >> 6) switch
        {
            0 => A,
            1 => B,
            2 => C,
            _ => D,
        };

    private static RegisterSet Of(int register) =>
        (register >> 6) switch
        {
            0 => new(1UL << register, 0, 0, 0),
            1 => new(0, 1UL << register, 0, 0),
            2 => new(0, 0, 1UL << register, 0),
            _ => new(0, 0, 0, 1UL << register),
        };
}
