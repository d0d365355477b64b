using System.Globalization;
using System.Text;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// The methods of <c>bytes</c> and <c>bytearray</c>. Methods shared with <c>str</c> convert bytes to characters, call
/// the <c>str</c> method, and convert back.
/// </summary>
internal static partial class BytesMembers
{
    private const string SearchParameters = "self, sub, start=None, end=None, /";

    public static MemberTable Table { get; } = MakeTable(isArray: false);

    public static MemberTable ArrayTable { get; } = MakeTable(isArray: true);

    private static MemberTable MakeTable(bool isArray)
    {
        var table = new MemberTable
        {
            { "__len__", "self, /", (ref call) => Self(ref call).Length },
            { "__iter__", "self, /", (ref call) => IteratorObject.Over(PlainData.Unwrap(call[0]))! },
            { "__getitem__", "self, key, /", RetriedCalls.WithIndex(GetItem) },
            { "__contains__", "self, key, /", Contains },
            { "__add__", "self, value, /", Add },
            { "__mul__", "self, value, /", Multiply },
            { "__rmul__", "self, value, /", Multiply },
            { "__mod__", "self, value, /", Format },
            { "count", SearchParameters, Count },
            { "decode", "self, /, encoding=, errors=", (ref call) => Encodings.Decode(ref call, 0, "decode") },
            { "find", SearchParameters, (ref call) => Locate(ref call, isLast: false) },
            { "rfind", SearchParameters, (ref call) => Locate(ref call, isLast: true) },
            { "index", SearchParameters, (ref call) => OrNotFound(ref call, Locate(ref call, isLast: false)) },
            { "rindex", SearchParameters, (ref call) => OrNotFound(ref call, Locate(ref call, isLast: true)) },
            { "hex", "self, /, sep=, bytes_per_sep=1", Hexadecimal },
            { "join", "self, iterable, /", Join },
            { "startswith", "self, prefix, start=None, end=None, /", (ref call) => HasPart(ref call, atEnd: false) },
            { "endswith", "self, suffix, start=None, end=None, /", (ref call) => HasPart(ref call, atEnd: true) },
            { "translate", "self, table, /, delete=", Translate },
        };
        AddStringMethods(table);
        Comparisons.AddTo(table, BytesLike.Is);
        table.AddClassMethod("fromhex", "cls, string, /", FromHexadecimal);
        table.AddStaticMethod("maketrans", "frm, to, /", MakeTranslation);
        if (isArray)
            AddChanges(table);
        else
        {
            table.Add("__new__", "cls, source=, encoding=, errors=", New);
            table.Add("__bytes__", "self, /", (ref call) => PlainData.Unwrap(call[0]));
            Comparisons.AddHash(table);
        }
        return table;
    }

    private static ReadOnlySpan<byte> Self(ref NativeCall call) => BytesLike.Read(call[0]);

    /// <summary>Creates a result of the same type as the receiver.</summary>
    private static Value Make(ref NativeCall call, byte[] bytes) =>
        PlainData.Unwrap(call[0]).Ref is ByteArrayObject
            ? new ByteArrayObject(call.Meter, bytes)
            : new BytesObject(bytes);

    /// <summary>Charges for a result of that length, and returns its array.</summary>
    private static byte[] ChargeForBytes(ref NativeCall call, long length)
    {
        call.Meter.Take(64);
        return call.Meter.NewArray<byte>(length);
    }

    /// <summary>
    /// Returns the start of a new array in its place. The charge for the whole array pays for keeping it.
    /// </summary>
    private static byte[] Shorten(Meter meter, byte[] bytes, int count) =>
        count == bytes.Length ? bytes : meter.ScratchCopy<byte>(bytes.AsSpan(0, count));

    private static Value New(ref NativeCall call)
    {
        ClassObject type = call.Object<ClassObject>(0);
        if (!TryRead(ref call, out ReadOnlySpan<byte> bytes))
            return Payloads.Give(ref call, type, call.DeferIfNeeded("bytes_from", Classes.Bytes, call[1]));
        if (call.Has(1) && call[1].Ref is BytesObject && type.IsBuiltIn)
            return call[1];
        return Payloads.Give(ref call, type, new BytesObject(call.Meter.ScratchCopy(bytes)));
    }

    /// <summary>Reads the source argument of <c>bytes(…)</c> and <c>bytearray(…)</c>.</summary>
    /// <returns>False if user code must produce it or an exception was raised.</returns>
    private static bool TryRead(ref NativeCall call, out ReadOnlySpan<byte> bytes)
    {
        bytes = default;
        bool hasEncoding = call.Has(2) || call.Has(3);
        if (hasEncoding && PlainData.Unwrap(call[1]).Ref is not string)
            throw ProgramErrors.Type($"{(call.Has(2) ? "encoding" : "errors")} without a string argument");
        if (!call.Has(1))
            return true;
        if (!hasEncoding && call.Machine.Members.FindUserMember(Classes.Of(call[1]), "__bytes__").IsBound)
            return false;
        Value source = BytesLike.Unwrap(call.Meter, call[1]);
        if (source.Ref is string)
        {
            if (!call.Has(2))
                throw ProgramErrors.Type("string argument without an encoding");
            Value encoded = Encodings.Encode(ref call, 1, "bytes");
            if (encoded.Ref is BytesObject made)
                bytes = made.Bytes;
            return encoded.IsBound;
        }
        if (BytesLike.Is(source))
        {
            bytes = PlainData.Bytes(source);
            ChargeForBytes(ref call, 0);
            return call.Memory(bytes.Length) ? true : throw ProgramErrors.Memory();
        }
        if (source.IsIntegral)
        {
            if (source.Bits < 0)
                throw ProgramErrors.Value("negative count");
            bytes = ChargeForBytes(ref call, source.Bits);
            return true;
        }
        if (source.Ref is BigIntegerObject)
            throw ProgramErrors.Overflow("cannot fit 'int' into an index-sized integer");
        if (call.Machine.Members.FindMember(call[1], "__bytes__").IsBound || NeedsIndexes(call.Machine, source))
            return false;
        if (!Iterables.IsIterable(call.Machine, call[1]))
            throw ProgramErrors.Type($"cannot convert '{call[1].TypeName}' object to bytes");
        return BytesLike.TryGet(ref call, call[1], out bytes);
    }

    /// <summary>Whether a count or a list item must be converted by <c>__index__</c>.</summary>
    private static bool NeedsIndexes(ValueMachine machine, Value source)
    {
        ReadOnlySpan<Value> items = source.Ref is ListObject list ? list.Items : new ReadOnlySpan<Value>(in source);
        // The items may never be read again, if a subclass has its own __iter__.
        machine.Meter.Work(items.Length / 16);
        foreach (Value item in items)
        {
            if (!item.IsIntegral)
                return RetriedCalls.NeedsIndex(machine, item);
        }
        return false;
    }

    private static Value GetItem(ref NativeCall call)
    {
        ReadOnlySpan<byte> bytes = Self(ref call);
        if (call[1].Ref is not SliceObject slice)
            return (long)bytes[IndexAt(ref call, bytes.Length)];
        SliceIndexes range = SliceIndexes.Of(slice, bytes.Length);
        if (range.Step == 1 && range.Count == bytes.Length && call[0].Ref is BytesObject)
            return call[0];
        return Make(ref call, range.Take(call.Meter, bytes));
    }

    private static int IndexAt(ref NativeCall call, int length) =>
        call[0].Ref is ByteArrayObject
            ? SequenceItems.ResolveIndex(call[1], length, "bytearray", "bytearray index out of range")
            : SequenceItems.ResolveIndex(call[1], length, "byte", "index out of range");

    private static Value Add(ref NativeCall call)
    {
        if (!BytesLike.CanRead(call[1]))
            return call.TypeError($"can't concat {call[1].TypeName} to {call[0].TypeName}");
        ReadOnlySpan<byte> left = Self(ref call);
        ReadOnlySpan<byte> right = BytesLike.Read(call[1]);
        bool equalsAnOperand = right.IsEmpty || left.IsEmpty && call[1].Ref is BytesObject;
        if (call[0].Ref is BytesObject && equalsAnOperand)
            return call[right.IsEmpty ? 0 : 1];
        byte[] sum = ChargeForBytes(ref call, (long)left.Length + right.Length);
        left.CopyTo(sum);
        right.CopyTo(sum.AsSpan(left.Length));
        return Make(ref call, sum);
    }

    private static Value Multiply(ref NativeCall call)
    {
        if (!Repetition.TryCount(call[1], out long count))
            return SingletonObject.NotImplemented;
        ReadOnlySpan<byte> bytes = Self(ref call);
        if (count == 1 && call[0].Ref is BytesObject)
            return call[0];
        if (count <= 0 || bytes.IsEmpty)
            return Make(ref call, []);
        if (count > Array.MaxLength)
            return call.MemoryError();
        byte[] repeated = ChargeForBytes(ref call, bytes.Length * count);
        Repetition.Fill(repeated, bytes);
        return Make(ref call, repeated);
    }

    private static Value Format(ref NativeCall call)
    {
        string format = call.Meter.ScratchLatin1(Self(ref call));
        if (!PercentFormat.TryWrite(call.Machine, format, call[1], isBytes: true, out PendingText text))
            return default;
        if (text.HasPlaceholders)
            return call.Defer("fill_percent_bytes", text.Finish());
        return Make(ref call, call.Meter.CopyLatin1(text.Finish().String!));
    }

    /// <summary>Reads a search pattern: bytes, or one byte as an integer.</summary>
    private static ReadOnlySpan<byte> PartAt(ref NativeCall call, int index)
    {
        Value part = PlainData.Unwrap(call[index]);
        if (BytesLike.CanRead(part))
            return BytesLike.Read(part);
        if (part.IsIntegral || part.Ref is BigIntegerObject)
            return new[] { BytesLike.OneOf(part) };
        throw ProgramErrors.NotAnInteger(
            part,
            call.Function!.Name == "__contains__"
                ? $"a bytes-like object is required, not '{call[index].TypeName}'"
                : $"argument should be integer or bytes-like object, not '{call[index].TypeName}'"
        );
    }

    private static Value Contains(ref NativeCall call) =>
        SubstringSearch.IndexOf(call.Meter, Self(ref call), PartAt(ref call, 1)) >= 0;

    private static Value Locate(ref NativeCall call, bool isLast)
    {
        ReadOnlySpan<byte> bytes = Self(ref call);
        ReadOnlySpan<byte> part = PartAt(ref call, 1);
        (int start, int end) = SliceIndexes.Bounds(call[2], call[3], bytes.Length);
        if (start > end)
            return -1;
        int index = isLast
            ? SubstringSearch.LastIndexOf(call.Meter, bytes[start..end], part)
            : SubstringSearch.IndexOf(call.Meter, bytes[start..end], part);
        return index < 0 ? -1 : start + index;
    }

    private static Value OrNotFound(ref NativeCall call, Value index) =>
        index.Bits >= 0 ? index : call.ValueError("subsection not found");

    private static Value Count(ref NativeCall call)
    {
        ReadOnlySpan<byte> bytes = Self(ref call);
        ReadOnlySpan<byte> part = PartAt(ref call, 1);
        (int start, int end) = SliceIndexes.Bounds(call[2], call[3], bytes.Length);
        if (start > end)
            return 0;
        return part.IsEmpty ? end - start + 1 : SubstringSearch.Count(call.Meter, bytes[start..end], part);
    }

    private static Value HasPart(ref NativeCall call, bool atEnd)
    {
        string method = atEnd ? "endswith" : "startswith";
        ReadOnlySpan<byte> bytes = Self(ref call);
        (int start, int end) = SliceIndexes.Bounds(call[2], call[3], bytes.Length);
        ReadOnlySpan<Value> parts = call[1].Ref is TupleObject several ? several.Items : new[] { call[1] };
        foreach (Value part in parts)
        {
            if (!BytesLike.CanRead(part))
                return call.TypeError($"{method} first arg must be bytes or a tuple of bytes, not {part.TypeName}");
            ReadOnlySpan<byte> wanted = BytesLike.Read(part);
            call.Work(1 + Math.Min(wanted.Length, bytes.Length) / 64);
            if (start <= end && (atEnd ? bytes[start..end].EndsWith(wanted) : bytes[start..end].StartsWith(wanted)))
                return true;
        }
        return false;
    }

    private static Value Hexadecimal(ref NativeCall call)
    {
        ReadOnlySpan<byte> bytes = Self(ref call);
        string separator =
            !call.Has(1) ? ""
            : call[1].Ref is BytesObject one ? call.Meter.ScratchLatin1(one.Bytes)
            : call.String(1);
        call.Work(separator.Length / 64);
        if (call.Has(1) && separator.Length != 1)
            return call.ValueError("sep must be length 1.");
        if (!Ascii.IsValid(separator))
            return call.ValueError("sep must be ASCII.");
        (char between, long group) = separator is [var only] ? (only, call.Integer(2)) : ('\0', 0);
        byte[] digits = BytesLike.ToHexadecimal(call.Meter, bytes, (byte)between, group, isUpper: false);
        return call.Meter.NewString(digits.Length, digits, static (text, digits) => Ascii.ToUtf16(digits, text, out _));
    }

    private static Value FromHexadecimal(ref NativeCall call)
    {
        string text = call.String(1);
        call.Meter.WorkInBulk(text.Length / 4);
        byte[] bytes = ChargeForBytes(ref call, text.Length / 2);
        int count = 0;
        for (int index = 0; index < text.Length; index++)
        {
            if (text[index] is ' ' or >= '\t' and <= '\r')
                continue;
            bool hasTwoDigits =
                char.IsAsciiHexDigit(text[index]) && index + 1 < text.Length && char.IsAsciiHexDigit(text[index + 1]);
            if (!hasTwoDigits)
                return call.ValueError(
                    "non-hexadecimal number found in fromhex() arg at position "
                        + (char.IsAsciiHexDigit(text[index]) ? index + 1 : index)
                );
            bytes[count++] = byte.Parse(text.AsSpan(index++, 2), NumberStyles.AllowHexSpecifier, provider: null);
        }
        Value made = new BytesObject(Shorten(call.Meter, bytes, count));
        return call[0].Ref == Classes.Bytes ? made : call.Call(call[0], made);
    }

    private static Value Join(ref NativeCall call)
    {
        if (!Iterables.TryGet(ref call, call[1], out ReadOnlySpan<Value> items))
            return Iterables.Leave(ref call, 1, "can only join an iterable");
        call.Work(items.Length);
        ReadOnlySpan<byte> separator = Self(ref call);
        long length = (long)separator.Length * Math.Max(0, items.Length - 1);
        for (int index = 0; index < items.Length; index++)
        {
            if (!BytesLike.CanRead(items[index]))
                return call.TypeError(
                    $"sequence item {index}: expected a bytes-like object, {items[index].TypeName} found"
                );
            length += BytesLike.Read(items[index]).Length;
        }
        byte[] joined = ChargeForBytes(ref call, length);
        Span<byte> room = joined;
        for (int index = 0; index < items.Length; index++)
        {
            if (index > 0)
            {
                separator.CopyTo(room);
                room = room[separator.Length..];
            }
            ReadOnlySpan<byte> part = BytesLike.Read(items[index]);
            part.CopyTo(room);
            room = room[part.Length..];
        }
        return Make(ref call, joined);
    }

    private static Value Translate(ref NativeCall call)
    {
        ReadOnlySpan<byte> bytes = Self(ref call);
        ReadOnlySpan<byte> table = call[1].IsNone ? [] : BytesLike.Read(call[1]);
        if (!call[1].IsNone && table.Length != 256)
            return call.ValueError("translation table must be 256 characters long");
        ReadOnlySpan<byte> removed = call.Has(2) ? BytesLike.Read(call[2]) : [];
        byte[] result = ChargeForBytes(ref call, bytes.Length);
        call.Meter.Loop(bytes.Length + removed.Length + 16L);
        Span<bool> isRemoved = stackalloc bool[256];
        foreach (byte one in removed)
            isRemoved[one] = true;
        int count = 0;
        foreach (byte one in bytes)
            if (!isRemoved[one])
                result[count++] = table.IsEmpty ? one : table[one];
        return Make(ref call, Shorten(call.Meter, result, count));
    }

    private static Value MakeTranslation(ref NativeCall call)
    {
        ReadOnlySpan<byte> from = PartAt(ref call, 0);
        ReadOnlySpan<byte> to = PartAt(ref call, 1);
        if (from.Length != to.Length)
            return call.ValueError("maketrans arguments must have same length");
        call.Work(from.Length / 32);
        byte[] table = ChargeForBytes(ref call, 256);
        for (int one = 0; one < table.Length; one++)
            table[one] = (byte)one;
        for (int index = 0; index < from.Length; index++)
            table[from[index]] = to[index];
        return new BytesObject(table);
    }
}
