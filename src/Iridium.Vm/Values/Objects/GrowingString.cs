using System.Runtime.InteropServices;

namespace Iridium.Vm.Values;

/// <summary>
/// A nonempty string with room to grow, which makes <c>text += part</c> in a loop take linear time. Programs never see
/// one: it is stored only in a variable that the compiler chose, and every read of that variable turns it into a
/// string.
/// </summary>
internal sealed class GrowingString(string head) : HeapObject(Classes.Object)
{
    /// <summary>A shorter string is copied for the price of one instruction.</summary>
    public const int MinLength = 256;

    private string _head = head;

    /// <summary>The UTF-16 code units that follow the head.</summary>
    private byte[]? _tail = [];

    private int _tailBytes;

    /// <summary>
    /// The surrogate pairs that end in the first code units of the tail. It is a cache: appending has paid for the
    /// scan.
    /// </summary>
    private (int Units, int Pairs) _counted;

    internal override long Size => 96 + _tail!.Length;

    private ReadOnlySpan<char> Tail => MemoryMarshal.Cast<byte, char>(_tail.AsSpan(0, _tailBytes));

    /// <summary>The start of the string, for a preview.</summary>
    public string Head => _head;

    /// <summary>The length in UTF-16 code units.</summary>
    public int Units => _head.Length + Tail.Length;

    /// <summary>Reads a variable, and replaces a growing string in it by a plain one.</summary>
    public static Value Finish(ref Value variable, Meter meter) =>
        variable.Ref is GrowingString growing ? variable = growing.Join(meter) : variable;

    /// <summary>Reads a variable for the host, without changing the program's state.</summary>
    public static Value Peek(Value variable, Meter payer) =>
        variable.Ref is GrowingString growing ? growing.Copy(payer) : variable;

    /// <summary>Returns the number of code points.</summary>
    public int Length(Heap heap)
    {
        ReadOnlySpan<char> tail = Tail;
        for (int offset = _counted.Units; offset < tail.Length; offset++)
            if (char.IsLowSurrogate(tail[offset]) && char.IsHighSurrogate(offset > 0 ? tail[offset - 1] : _head[^1]))
                _counted.Pairs++;
        _counted.Units = tail.Length;
        return heap.CodePoints.Length(_head) + tail.Length - _counted.Pairs;
    }

    public GrowingString Append(Meter meter, string part)
    {
        long end = _tailBytes + 2L * part.Length;
        if (end > _tail!.Length)
            meter.Grow(ref _tail, Math.Max(end, _tail.Length + _tail.Length / 2L + 64));
        MemoryMarshal.AsBytes(part.AsSpan()).CopyTo(_tail.AsSpan(_tailBytes));
        _tailBytes = (int)end;
        return this;
    }

    internal override void Visit(IFieldVisitor fields)
    {
        fields.Visit(ref _head!);
        fields.Visit(ref _tail);
        fields.Visit(ref _tailBytes);
    }

    /// <summary>
    /// The result becomes the head, because a module variable is read through a copy and keeps this object.
    /// </summary>
    private string Join(Meter meter)
    {
        if (_tailBytes == 0)
            return _head;
        _head = Copy(meter);
        _tail = [];
        _tailBytes = 0;
        _counted = default;
        return _head;
    }

    private string Copy(Meter meter) =>
        _tailBytes == 0 ? _head : meter.NewString((long)_head.Length + Tail.Length, this, static (room, growing) =>
            {
                growing._head.CopyTo(room);
                growing.Tail.CopyTo(room[growing._head.Length..]);
            });
}
