using System.Numerics;

namespace Iridium.Vm.Values;

/// <summary>A set of registers in a frame.</summary>
internal struct RegisterSet
{
    private ulong _0,
        _1,
        _2,
        _3;

    /// <summary>The highest register plus one, or 0 for an empty set.</summary>
    public readonly int End =>
        _3 != 0 ? 256 - BitOperations.LeadingZeroCount(_3)
        : _2 != 0 ? 192 - BitOperations.LeadingZeroCount(_2)
        : _1 != 0 ? 128 - BitOperations.LeadingZeroCount(_1)
        : 64 - BitOperations.LeadingZeroCount(_0);

    public readonly bool Contains(int register) => (Word(register) >> register & 1) != 0;

    public void Add(int register)
    {
        switch (register >> 6)
        {
            case 0:
                _0 |= 1UL << register;
                break;
            case 1:
                _1 |= 1UL << register;
                break;
            case 2:
                _2 |= 1UL << register;
                break;
            default:
                _3 |= 1UL << register;
                break;
        }
    }

    public void Remove(int register)
    {
        switch (register >> 6)
        {
            case 0:
                _0 &= ~(1UL << register);
                break;
            case 1:
                _1 &= ~(1UL << register);
                break;
            case 2:
                _2 &= ~(1UL << register);
                break;
            default:
                _3 &= ~(1UL << register);
                break;
        }
    }

    public void Add(RegisterSet other)
    {
        _0 |= other._0;
        _1 |= other._1;
        _2 |= other._2;
        _3 |= other._3;
    }

    /// <summary>Removes the registers that are not in another set.</summary>
    public void Keep(RegisterSet other)
    {
        _0 &= other._0;
        _1 &= other._1;
        _2 &= other._2;
        _3 &= other._3;
    }

    public readonly bool Equals(RegisterSet other) =>
        _0 == other._0 && _1 == other._1 && _2 == other._2 && _3 == other._3;

    private readonly ulong Word(int register) =>
        (register >> 6) switch
        {
            0 => _0,
            1 => _1,
            2 => _2,
            _ => _3,
        };
}
