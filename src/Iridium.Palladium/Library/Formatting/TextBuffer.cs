using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>
/// Builds a string and charges as it grows. Use it in place of a <see cref="System.Text.StringBuilder"/>. Pass it by
/// reference, and end with <see cref="Finish"/> or <see cref="Release"/>.
/// </summary>
internal struct TextBuffer(Heap heap)
{
    /// <summary>The first capacity, which is free: most strings need no more, and the array is reused.</summary>
    private const int First = 256;

    [ThreadStatic]
    private static char[]? _spare;

    /// <summary>Formatting a number needs a second buffer while the first is open.</summary>
    [ThreadStatic]
    private static char[]? _secondSpare;

    private char[] _units = TakeSpare();

    public int Length { get; private set; }

    public readonly Heap Heap => heap;

    /// <summary>False for the default value, and after <see cref="Release"/>.</summary>
    public readonly bool IsOpen => _units is { Length: > 0 };

    /// <summary>The size that an object holding the buffer must report for it.</summary>
    public readonly long Bytes => 2L * (_units?.Length ?? 0);

    public readonly ReadOnlySpan<char> Written => _units.AsSpan(0, Length);

    public void Append(char unit)
    {
        if (Length == _units.Length)
            Grow(1);
        _units[Length++] = unit;
    }

    public void Append(scoped ReadOnlySpan<char> text) => text.CopyTo(ChargeForRoom(text.Length));

    public void Append(char unit, long count) => ChargeForRoom(count).Fill(unit);

    /// <summary>Appends several strings without joining them first. Null counts as empty.</summary>
    public void AppendAll(params scoped ReadOnlySpan<string?> parts)
    {
        foreach (string? part in parts)
            Append(part);
    }

    public void AppendCode(int code)
    {
        if (code < 0x10000)
            Append((char)code);
        else
        {
            Append((char)(0xD7C0 + (code >> 10)));
            Append((char)(0xDC00 | code & 0x3FF));
        }
    }

    public void Append(long number)
    {
        Span<char> digits = stackalloc char[20];
        number.TryFormat(digits, out int written, default, System.Globalization.CultureInfo.InvariantCulture);
        Append(digits[..written]);
    }

    /// <summary>Appends that many units, which the caller has to fill.</summary>
    public Span<char> Reserve(long count) => ChargeForRoom(count);

    private Span<char> ChargeForRoom(long count)
    {
        if (count > _units.Length - Length)
            Grow(count);
        Span<char> room = _units.AsSpan(Length, (int)count);
        Length += (int)count;
        return room;
    }

    /// <summary>Drops the end, and charges for having written it.</summary>
    public void Truncate(int length)
    {
        heap.Meter.Work((Length - length) / 32);
        Length = length;
    }

    public string Finish()
    {
        // A buffer that has grown was charged for all but its first capacity, and becomes garbage now.
        heap.Meter.Take(ValueMachine.StringBytes(_units.Length > First ? 0 : Length));
        if (_units.Length > First)
            heap.Meter.TakeWithoutFuel(2 * First);
        string text = Written.ToString();
        Release();
        return text;
    }

    /// <summary>Like <see cref="Finish"/>, for a buffer that holds one character per byte.</summary>
    public BytesObject FinishAsBytes()
    {
        var bytes = new BytesObject(heap.Meter.CopyLatin1(Written));
        Release();
        return bytes;
    }

    public void Release()
    {
        if (_units.Length == First)
        {
            _secondSpare = _spare;
            _spare = _units;
        }
        _units = [];
        Truncate(0);
    }

    /// <summary>Stores the buffer in a snapshot, with its capacity.</summary>
    public void Visit(IFieldVisitor fields)
    {
        if (fields.CountsOnly)
            return;
        string? text = Written.ToString();
        int capacity = _units?.Length ?? 0;
        long unused = 0;
        fields.Visit(ref text);
        fields.Visit(ref capacity);
        fields.Visit(ref unused);
        if (fields.IsReading)
            Restore(fields.Heap, text, fields.ValidateLength(capacity, text.Length));
    }

    /// <summary>Stores only the text of a buffer that was never truncated, or nothing if it is not open.</summary>
    public void VisitText(IFieldVisitor fields)
    {
        string? text = IsOpen ? Written.ToString() : null;
        fields.Visit(ref text);
        if (fields.IsReading && text is not null)
            Restore(fields.Heap, text, (int)CapacityFor(text.Length));
    }

    [ChargedByCaller("The capacity, which the reader of the snapshot has validated.")]
    private void Restore(Heap payer, string text, int capacity)
    {
        this = new TextBuffer(payer) { _units = new char[capacity] };
        Append(text);
    }

    private static char[] TakeSpare()
    {
        char[] units = _spare ?? new char[First];
        _spare = _secondSpare;
        _secondSpare = null;
        return units;
    }

    /// <summary>
    /// Depends on the length alone, so that a restored buffer grows when the original does. Large ones grow by a
    /// quarter or less.
    /// </summary>
    private static long CapacityFor(long length)
    {
        long power = (long)BitOperations.RoundUpToPowerOf2((ulong)Math.Max(length, First));
        long step = power <= 1 << 22 ? power : power / 8;
        return (length + step - 1) / step * step is > 0 and var capacity ? capacity : First;
    }

    private void Grow(long more)
    {
        if (more > ValueMachine.MaxStringLength - Length)
            throw ProgramErrors.Memory();
        char[] outgrown = _units;
        heap.Meter.Scan<char>(Length);
        heap.Meter.Grow(ref _units, CapacityFor(Length + more));
        if (outgrown.Length == First)
            _spare = outgrown;
    }
}
