namespace Iridium.Palladium.Code;

/// <summary>A set of a frame's 255 registers, used to track definitely assigned variables.</summary>
internal readonly record struct RegisterSet(ulong A, ulong B, ulong C, ulong D)
{
    /// <summary>
    /// The set for unreachable code, such as after a <c>return</c>, where everything counts as assigned.
    /// </summary>
    public static readonly RegisterSet All = new(~0UL, ~0UL, ~0UL, ~0UL);

    public static RegisterSet operator &(RegisterSet left, RegisterSet right) =>
        new(left.A & right.A, left.B & right.B, left.C & right.C, left.D & right.D);

    public static RegisterSet operator |(RegisterSet left, RegisterSet right) =>
        new(left.A | right.A, left.B | right.B, left.C | right.C, left.D | right.D);

    public bool Has(int register) => (Word(register) >> register & 1) != 0;

    public RegisterSet With(int register)
    {
        ulong bit = 1UL << register;
        return (register >> 6) switch
        {
            0 => this with { A = A | bit },
            1 => this with { B = B | bit },
            2 => this with { C = C | bit },
            _ => this with { D = D | bit },
        };
    }

    public RegisterSet Without(int register)
    {
        ulong bit = 1UL << register;
        return (register >> 6) switch
        {
            0 => this with { A = A & ~bit },
            1 => this with { B = B & ~bit },
            2 => this with { C = C & ~bit },
            _ => this with { D = D & ~bit },
        };
    }

    private ulong Word(int register) =>
        (register >> 6) switch
        {
            0 => A,
            1 => B,
            2 => C,
            _ => D,
        };
}
