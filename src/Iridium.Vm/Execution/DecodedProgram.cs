using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Execution;

/// <summary>
/// An image's decoded words, followed by one <see cref="Operation.RanOff"/>, and its read-only data. It is immutable
/// except for a REPL's program, which grows and is used by only one machine.
/// </summary>
/// <param name="codeStart">The address of the first instruction.</param>
/// <param name="data">The read-only section.</param>
internal sealed class DecodedProgram(int codeStart, byte[] data)
{
    /// <summary>The state that the JIT keeps here. It is dropped when the program grows.</summary>
    public object? JitState;

    private int _constants;

    /// <summary>
    /// The decoded words. Unused entries are <see cref="Operation.Extension"/>, which is not a valid jump target.
    /// </summary>
    public Decoded[] Words { get; private set; } = [];

    public double[] Constants { get; private set; } = [];

    /// <summary>The read-only section, possibly followed by spare capacity.</summary>
    public byte[] Data { get; private set; } = data;

    public int DataLength { get; private set; } = data.Length;

    public readonly int CodeStart = codeStart;

    /// <summary>Whether more code can be appended.</summary>
    public bool Grows { get; init; }

    /// <summary>In a growing program, the jumps past the current end, before their targets were resolved.</summary>
    public List<(int Index, Decoded Jump)> OpenJumps { get; private set; } = [];

    /// <summary>Whether any instruction uses a float register. If not, machines do not allocate them.</summary>
    public bool UsesFloats { get; set; }

    /// <summary>The number of words, excluding the final sentinel.</summary>
    public int Length { get; private set; }

    /// <summary>The fuel used by interpreting the program before it had a <see cref="JitState"/>.</summary>
    public long ColdFuel { get; set; }

    /// <summary>Returns an image's code, which is decoded on first use. If two threads race, the first wins.</summary>
    /// <exception cref="ArgumentException">The image does not have version 0 or 1.</exception>
    public static DecodedProgram Of(VerifiedImage image)
    {
        if (Volatile.Read(ref image.Decoded) is DecodedProgram known)
            return known;
        if (image is IMachineFactory)
            throw new ArgumentException("The image is not an assembly program. Use Machine.Create.", nameof(image));
        var decoded = new DecodedProgram(image.CodeStart, image.ReadOnlyBytes);
        Decoder.Append(decoded, image.CodeBytes, image.Version);
        return (DecodedProgram?)Interlocked.CompareExchange(ref image.Decoded, decoded, null) ?? decoded;
    }

    public int AddressOf(int index) => CodeStart + index * InstructionSet.WordBytes;

    /// <summary>
    /// Returns the index of the instruction at an address, including the end of the code, or -1 if none starts there.
    /// </summary>
    public int IndexOf(int address)
    {
        uint offset = (uint)address - (uint)CodeStart;
        uint index = offset / InstructionSet.WordBytes;
        return
            offset % InstructionSet.WordBytes == 0
            && index < (uint)Words.Length
            && Words[index].Code != Operation.Extension
            ? (int)index
            : -1;
    }

    /// <summary>Makes room for more words and moves the sentinel after them.</summary>
    public void Grow(int words)
    {
        Length += words;
        if (Length >= Words.Length)
            Words = Enlarge(Words);
        Words[Length] = new Decoded { Code = Operation.RanOff };
        JitState = null;
        ColdFuel = 0;
    }

    /// <returns>The constant's index.</returns>
    public int AddConstant(double value)
    {
        if (_constants == Constants.Length)
        {
            double[] constants = Constants;
            Array.Resize(ref constants, Math.Max(4, 2 * _constants));
            Constants = constants;
        }
        Constants[_constants] = value;
        return _constants++;
    }

    public void SetData(ArraySegment<byte> data)
    {
        Data = data.Array!;
        DataLength = data.Count;
    }

    public List<(int Index, Decoded Jump)> TakeOpenJumps()
    {
        List<(int Index, Decoded Jump)> jumps = OpenJumps;
        if (jumps.Count > 0)
            OpenJumps = [];
        return jumps;
    }

    /// <summary>Returns a copy for a compiler that runs while the program grows.</summary>
    public DecodedProgram Copy() =>
        new(CodeStart, Data[..DataLength])
        {
            Words = Words[..(Length + 1)],
            Constants = Constants,
            UsesFloats = UsesFloats,
            Length = Length,
        };

    /// <summary>Allocates the exact size at first, then doubles.</summary>
    private Decoded[] Enlarge(Decoded[] words)
    {
        int before = words.Length;
        Array.Resize(ref words, Length + 1 + before);
        words.AsSpan(before).Fill(new Decoded { Code = Operation.Extension });
        return words;
    }
}
