using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Binary;

/// <summary>
/// Decompresses part of one block of RFC 1951. All of its state is two bit positions, so <c>zlib.py</c> can decompress
/// in short, metered steps, and a snapshot can be taken between them. The streams of .NET cannot be paused, and do not
/// report where the compressed data ends.
/// </summary>
internal ref struct Inflater(Meter meter, ReadOnlySpan<byte> input, ReadOnlySpan<byte> history)
{
    /// <summary>Fixed by RFC 1951, sections 3.2.5 to 3.2.7.</summary>
    private const int MaxCodeLength = 15,
        EndOfBlock = 256,
        LiteralCodes = 288,
        DistanceCodes = 32;

    /// <summary>The fuel for reading the code lengths of a block and building its tables.</summary>
    private const int HeaderFuel = 600;

    private readonly ReadOnlySpan<byte> _input = input,
        _history = history;

    public enum Outcome
    {
        LimitReached,
        NeedsInput,
        BlockEnded,
        StreamEnded,
    }

    /// <summary>In bits. After a step, this is where the next one continues.</summary>
    public long Position { get; private set; }

    public MeteredList<byte> Output { get; } = new(meter);

    /// <summary>Reads past the end give zeros, so this is checked before anything that was read is used.</summary>
    private readonly bool IsPastEnd => Position > 8L * _input.Length;

    private static ReadOnlySpan<byte> CodeLengthOrder =>
        [16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15];

    /// <param name="header">Where the block begins, in bits.</param>
    /// <param name="resume">Where the previous step stopped, or <paramref name="header"/>.</param>
    /// <param name="limit">How many bytes to produce. One match may exceed it.</param>
    /// <exception cref="ProgramError">The data is corrupt.</exception>
    public Outcome Step(long header, long resume, int limit)
    {
        meter.Work(HeaderFuel);
        Position = header;
        bool isLast = Bits(1) == 1;
        int type = Bits(2);
        Outcome outcome = type switch
        {
            0 => CopyStored(resume, limit),
            1 or 2 => Decode(isFixed: type == 1, resume, limit),
            _ => Fail("invalid block type", resume),
        };
        return outcome == Outcome.BlockEnded && isLast ? Outcome.StreamEnded : outcome;
    }

    private Outcome CopyStored(long resume, int limit)
    {
        Position = Position + 7 & ~7L;
        int length = Bits(16);
        if ((length ^ Bits(16)) != 0xFFFF || IsPastEnd)
            return Fail("invalid stored block lengths", resume);
        long end = Position / 8 + length,
            start = Math.Min(Math.Max(Position, resume) / 8, end);
        int count = (int)Math.Min(Math.Min(end, _input.Length) - start, limit);
        Output.AddRange(_input.Slice((int)start, count));
        Position = 8 * (start + count);
        return start + count == end ? Outcome.BlockEnded
            : count == limit ? Outcome.LimitReached
            : Outcome.NeedsInput;
    }

    private Outcome Decode(bool isFixed, long resume, int limit)
    {
        Span<byte> lengths = stackalloc byte[LiteralCodes + DistanceCodes];
        int literalCount = LiteralCodes;
        if (isFixed)
        {
            for (int symbol = 0; symbol < lengths.Length; symbol++)
                lengths[symbol] = symbol switch
                {
                    < 144 => 8,
                    < 256 => 9,
                    < 280 => 7,
                    < LiteralCodes => 8,
                    _ => 5,
                };
        }
        else if (!TryReadLengths(lengths, out literalCount) || IsPastEnd)
            return Fail("invalid code lengths set", resume);
        var literals = new Code(lengths[..literalCount], stackalloc short[Code.TableSize]);
        var distances = new Code(lengths[literalCount..], stackalloc short[Code.TableSize]);
        Position = Math.Max(Position, resume);
        while (Output.Count < limit)
        {
            meter.Work(3);
            long start = Position;
            int symbol = Read(literals);
            if (IsPastEnd || symbol is < 0 or > 285)
                return Fail("invalid literal/length code", start);
            if (symbol == EndOfBlock)
                return Outcome.BlockEnded;
            if (symbol < EndOfBlock)
            {
                Output.Add((byte)symbol);
                continue;
            }
            int length = Ranged(Deflate.Lengths[symbol - EndOfBlock - 1]),
                code = Read(distances);
            if (code is < 0 or > 29)
                return Fail("invalid distance code", start);
            int distance = Ranged(Deflate.Distances[code]);
            if (IsPastEnd || distance > Output.Count + _history.Length)
                return Fail("invalid distance too far back", start);
            meter.Loop(length);
            for (int from = Output.Count - distance; length > 0; length--, from++)
                Output.Add(from < 0 ? _history[_history.Length + from] : Output[from]);
        }
        return Outcome.LimitReached;
    }

    private bool TryReadLengths(scoped Span<byte> lengths, out int literalCount)
    {
        literalCount = Bits(5) + 257;
        int total = literalCount + Bits(5) + 1;
        Span<byte> codeLengths = stackalloc byte[CodeLengthOrder.Length];
        foreach (byte symbol in CodeLengthOrder[..(Bits(4) + 4)])
            codeLengths[symbol] = (byte)Bits(3);
        var code = new Code(codeLengths, stackalloc short[Code.TableSize]);
        for (int index = 0; index < total; )
        {
            int symbol = Read(code);
            int repeats = symbol switch
            {
                16 => 3 + Bits(2),
                17 => 3 + Bits(3),
                18 => 11 + Bits(7),
                _ => 1,
            };
            bool repeatsNothing = symbol == 16 && index == 0;
            if (symbol < 0 || repeatsNothing || index + repeats > total)
                return false;
            lengths
                .Slice(index, repeats)
                .Fill(
                    symbol < 16 ? (byte)symbol
                    : symbol == 16 ? lengths[index - 1]
                    : (byte)0
                );
            index += repeats;
        }
        return lengths[EndOfBlock] > 0;
    }

    /// <summary>Truncated data looks corrupt, so it is an error only if all that was read is there.</summary>
    private Outcome Fail(string reason, long resume)
    {
        if (!IsPastEnd)
            throw Compression.Corrupt(reason);
        Position = resume;
        return Outcome.NeedsInput;
    }

    private int Ranged((int Base, int Bits) range) => range.Base + Bits(range.Bits);

    private int Bits(int count)
    {
        int bits = Peek() & (1 << count) - 1;
        Position += count;
        return bits;
    }

    /// <summary>At least the next 17 bits.</summary>
    private readonly int Peek()
    {
        int bits = 0;
        for (long index = Math.Min(Position / 8 + 2, _input.Length - 1); index >= Position / 8; index--)
            bits = bits << 8 | _input[(int)index];
        return bits >> (int)(Position % 8);
    }

    /// <returns>The next symbol, or -1 if the bits are not a code.</returns>
    private int Read(scoped Code code)
    {
        int bits = Peek();
        // The codes of one length are consecutive numbers; rank counts from the first of them.
        for (int length = 1, rank = 0, shorter = 0; length <= MaxCodeLength; length++, bits >>= 1)
        {
            rank = rank << 1 | bits & 1;
            Position++;
            if (rank < code.Counts[length])
                return code.Symbols[shorter + rank];
            rank -= code.Counts[length];
            shorter += code.Counts[length];
        }
        return -1;
    }

    /// <summary>
    /// A canonical Huffman code: how many symbols have each length, and the symbols ordered by length.
    /// </summary>
    private readonly ref struct Code
    {
        public const int TableSize = MaxCodeLength + 1 + LiteralCodes;

        public Code(scoped ReadOnlySpan<byte> lengths, Span<short> table)
        {
            Counts = table[..(MaxCodeLength + 1)];
            Symbols = table[(MaxCodeLength + 1)..];
            foreach (byte length in lengths)
                Counts[length]++;
            Span<int> next = stackalloc int[MaxCodeLength + 1];
            for (int length = 1; length < MaxCodeLength; length++)
                next[length + 1] = next[length] + Counts[length];
            for (int symbol = 0; symbol < lengths.Length; symbol++)
                if (lengths[symbol] > 0)
                    Symbols[next[lengths[symbol]]++] = (short)symbol;
        }

        public Span<short> Counts { get; }

        public Span<short> Symbols { get; }
    }
}
