using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Randomness;

/// <summary>MT19937, the generator behind CPython's <c>random</c>, so that a seed produces the same numbers.</summary>
internal sealed class MersenneTwister
{
    /// <summary>The parameter <c>n</c> of MT19937.</summary>
    public const int Words = 624;

    /// <summary>The parameter <c>m</c> of MT19937.</summary>
    private const int Distance = 397;

    private readonly uint[] _state = new uint[Words];

    /// <summary>The index of the next word. The state is exhausted at <see cref="Words"/>.</summary>
    public int Index { get; private set; } = Words;

    public ReadOnlySpan<uint> State => _state;

    public void Restore(ReadOnlySpan<uint> state, int index)
    {
        state.CopyTo(_state);
        Index = index;
    }

    /// <param name="seed">Not negative.</param>
    public void Seed(Meter meter, BigInteger seed)
    {
        meter.TakeScratch(seed.GetBitLength() / 4);
        var key = new uint[Math.Max(1, (int)((seed.GetBitLength() + 31) / 32))];
        byte[] bytes = seed.ToByteArray(isUnsigned: true);
        for (int index = 0; index < bytes.Length; index++)
            key[index / 4] |= (uint)bytes[index] << 8 * (index % 4);
        _state[0] = 19650218;
        for (int index = 1; index < Words; index++)
            _state[index] = 1812433253 * (_state[index - 1] ^ _state[index - 1] >> 30) + (uint)index;

        int place = 1;
        int part = 0;
        for (int count = Math.Max(Words, key.Length); count > 0; count--)
        {
            _state[place] =
                (_state[place] ^ (_state[place - 1] ^ _state[place - 1] >> 30) * 1664525) + key[part] + (uint)part;
            Advance(ref place);
            part = part + 1 < key.Length ? part + 1 : 0;
        }
        for (int count = Words - 1; count > 0; count--)
        {
            _state[place] = (_state[place] ^ (_state[place - 1] ^ _state[place - 1] >> 30) * 1566083941) - (uint)place;
            Advance(ref place);
        }
        _state[0] = 0x8000_0000;
        Index = Words;
    }

    /// <summary>32 bits.</summary>
    public uint Next()
    {
        if (Index >= Words)
            Regenerate();
        uint word = _state[Index++];
        word ^= word >> 11;
        word ^= word << 7 & 0x9D2C_5680;
        word ^= word << 15 & 0xEFC6_0000;
        return word ^ word >> 18;
    }

    /// <summary>Returns a float in [0, 1) with 53 random bits.</summary>
    public double NextFloat() => ((Next() >> 5) * 67108864.0 + (Next() >> 6)) / 9007199254740992.0;

    /// <param name="bits">Up to 64.</param>
    public ulong NextBits(int bits)
    {
        if (bits <= 32)
            return bits == 0 ? 0 : Next() >> 32 - bits;
        ulong low = Next();
        return low | (ulong)(Next() >> 64 - bits) << 32;
    }

    [ChargedByCaller("The bits, and twice their memory.")]
    public BigInteger NextBits(long bits)
    {
        var bytes = new byte[(bits + 31) / 32 * 4];
        for (int index = 0; index < bytes.Length; index += 4, bits -= 32)
        {
            uint word = Next();
            BitConverter.TryWriteBytes(bytes.AsSpan(index), bits < 32 ? word >> (int)(32 - bits) : word);
        }
        return new BigInteger(bytes, isUnsigned: true);
    }

    /// <summary>Returns a uniformly distributed integer in [0, limit).</summary>
    public long NextBelow(long limit)
    {
        int bits = 64 - BitOperations.LeadingZeroCount((ulong)limit);
        while (true)
        {
            ulong number = NextBits(bits);
            if (number < (ulong)limit)
                return (long)number;
        }
    }

    /// <inheritdoc cref="NextBelow(long)"/>
    public BigInteger NextBelow(Meter meter, BigInteger limit)
    {
        while (true)
        {
            // A crafted state can have thousands of draws rejected.
            meter.Work(limit.GetBitLength() / 64);
            BigInteger number = NextBits(limit.GetBitLength());
            if (number < limit)
                return number;
        }
    }

    private void Advance(ref int place)
    {
        place++;
        if (place < Words)
            return;
        _state[0] = _state[Words - 1];
        place = 1;
    }

    private void Regenerate()
    {
        uint[] state = _state;
        for (int index = 0; index < Words - Distance; index++)
            state[index] = state[index + Distance] ^ Twist(state[index], state[index + 1]);
        for (int index = Words - Distance; index < Words - 1; index++)
            state[index] = state[index + Distance - Words] ^ Twist(state[index], state[index + 1]);
        state[Words - 1] = state[Distance - 1] ^ Twist(state[Words - 1], state[0]);
        Index = 0;
    }

    /// <remarks>A branch on the random low bit would be mispredicted half of the time.</remarks>
    private static uint Twist(uint word, uint next) =>
        (word & 0x8000_0000 | next & 0x7FFF_FFFF) >> 1 ^ (next & 1) * 0x9908_B0DF;
}
