using System.Buffers;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>
/// A text that is being written, of a length that nobody knows before. It asks for memory before it grows, so that a text
/// that explodes is a MemoryError and not the end of the host.
/// </summary>
internal struct TextBuffer(Meter meter)
{
    private const int First = 256;

    /// <summary>Longer texts are refused whatever the limit; .NET has none.</summary>
    private const long MaxLength = 0x3FFF_FFDF;

    private char[] _units = ArrayPool<char>.Shared.Rent(First);
    private long _paid = First;

    public int Length { get; private set; }

    public readonly Meter Meter => meter;

    public readonly ReadOnlySpan<char> Written => _units.AsSpan(0, Length);

    public void Append(char unit)
    {
        if (Length == _units.Length) Grow(1);
        _units[Length++] = unit;
    }

    public void Append(ReadOnlySpan<char> text) => text.CopyTo(Reserve(text.Length));

    public void Append(char unit, long count) => Reserve(count).Fill(unit);

    /// <summary>A code point.</summary>
    public void AppendCode(int code)
    {
        if (code < 0x10000) Append((char)code);
        else
        {
            Append((char)(0xD7C0 + (code >> 10)));
            Append((char)(0xDC00 | code & 0x3FF));
        }
    }

    public void Append(long number)
    {
        Span<char> room = Reserve(20);
        number.TryFormat(room, out int written, default, System.Globalization.CultureInfo.InvariantCulture);
        Length += written - 20;
    }

    /// <summary>Room for some more units, which the caller fills.</summary>
    public Span<char> Reserve(long count)
    {
        if (count > _units.Length - Length) Grow(count);
        Span<char> room = _units.AsSpan(Length, (int)count);
        Length += (int)count;
        return room;
    }

    public void Truncate(int length) => Length = length;

    /// <summary>The text, paid for. The buffer is over.</summary>
    public string Finish()
    {
        string text = Written.ToString();
        meter.Take(32 + 2 * Math.Max(0, Length - (_paid - First)));
        meter.Work(Length / 32);
        Release();
        return text;
    }

    /// <summary>Ends it without a text.</summary>
    public void Release()
    {
        ArrayPool<char>.Shared.Return(_units);
        _units = [];
        Length = 0;
    }

    /// <summary>With its room and what was paid for it, so that a restored one pays at the same places.</summary>
    public void Visit(IFieldVisitor fields)
    {
        (string? text, int room) = (Written.ToString(), _units.Length);
        fields.Visit(ref text);
        fields.Visit(ref room);
        fields.Visit(ref _paid);
        if (!fields.IsReading) return;
        _units = ArrayPool<char>.Shared.Rent(fields.ValidateLength(room, text.Length));
        Append(text);
    }

    private void Grow(long more)
    {
        long needed = Length + more;
        if (needed > MaxLength) throw ProgramErrors.Memory();
        if (needed > _paid)
        {
            long capacity = Math.Max(needed, 2 * _paid);
            if (!meter.TryTake(2 * (capacity - _paid))) throw ProgramErrors.Memory();
            _paid = capacity;
        }
        char[] larger = ArrayPool<char>.Shared.Rent((int)Math.Min(Math.Max(needed, 2L * _units.Length), MaxLength));
        Written.CopyTo(larger);
        ArrayPool<char>.Shared.Return(_units);
        _units = larger;
    }
}
