using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The methods of <c>str</c>. Indexes and lengths count code points.</summary>
internal static partial class StringMembers
{
    /// <summary>The maximum length of a .NET string.</summary>
    private const int MaxUnits = 0x3FFF_FFDF;

    private const string SearchParameters = "self, sub, start=None, end=None, /";

    public static MemberTable Table { get; } = MakeTable();

    private static MemberTable MakeTable()
    {
        var table = new MemberTable
        {
            { "__new__", "cls, object=, encoding=, errors=", New },
            { "__str__", "self, /", (ref call) => call.String(0) },
            { "__len__", "self, /", (ref call) => call.Heap.CodePoints.Length(call.String(0)) },
            { "__iter__", "self, /", (ref call) => new IteratorObject(IteratorKind.String, call.String(0)) },
            { "__getitem__", "self, key, /", RetriedCalls.WithIndex(GetItem) },
            { "__contains__", "self, key, /", Contains },
            { "__add__", "self, value, /", Add },
            { "__mul__", "self, value, /", Multiply },
            { "__rmul__", "self, value, /", Multiply },
            { "__mod__", "self, value, /", Formatting.PercentFormat.Format },
            { "capitalize", "self, /", Capitalize },
            { "casefold", "self, /", Fold },
            { "center", "self, width, fillchar=' ', /", Center },
            { "count", SearchParameters, Count },
            {
                "encode",
                "self, /, encoding='utf-8', errors='strict'",
                (ref call) => Encodings.Encode(ref call, 0, "encode")
            },
            { "endswith", "self, suffix, start=None, end=None, /", (ref call) => HasPart(ref call, atEnd: true) },
            { "expandtabs", "self, /, tabsize=8", ExpandTabs },
            { "find", SearchParameters, (ref call) => Locate(ref call, isLast: false) },
            { "format", "self, /, *args, **kwargs", Formatting.TextTemplate.Format },
            { "format_map", "self, mapping, /", Formatting.TextTemplate.FormatMap },
            { "index", SearchParameters, (ref call) => OrNotFound(ref call, Locate(ref call, isLast: false)) },
            { "isalnum", "self, /", IsAlphanumeric },
            { "isalpha", "self, /", (ref call) => All(ref call, Characters.IsLetter) },
            { "isascii", "self, /", (ref call) => ContentCache.IsAscii(call.Heap, call.String(0)) },
            { "isdecimal", "self, /", (ref call) => All(ref call, static code => Characters.DecimalOf(code) >= 0) },
            { "isdigit", "self, /", (ref call) => All(ref call, static code => Characters.DigitOf(code) >= 0) },
            { "isidentifier", "self, /", IsIdentifier },
            { "islower", "self, /", (ref call) => HasCase(ref call, Characters.IsLower) },
            { "isnumeric", "self, /", (ref call) => All(ref call, Characters.IsNumeric) },
            { "isprintable", "self, /", IsPrintable },
            { "isspace", "self, /", IsSpace },
            { "istitle", "self, /", IsTitle },
            { "isupper", "self, /", (ref call) => HasCase(ref call, Characters.IsUpper) },
            { "join", "self, iterable, /", Join },
            { "ljust", "self, width, fillchar=' ', /", (ref call) => Pad(ref call, static missing => 0) },
            { "lower", "self, /", Lower },
            { "lstrip", "self, chars=None, /", (ref call) => Strip(ref call, atStart: true, atEnd: false) },
            { "partition", "self, sep, /", (ref call) => Partition(ref call, isLast: false) },
            { "removeprefix", "self, prefix, /", (ref call) => RemoveEnd(ref call, atEnd: false) },
            { "removesuffix", "self, suffix, /", (ref call) => RemoveEnd(ref call, atEnd: true) },
            { "replace", "self, old, new, /, count=-1", Replace },
            { "rfind", SearchParameters, (ref call) => Locate(ref call, isLast: true) },
            { "rindex", SearchParameters, (ref call) => OrNotFound(ref call, Locate(ref call, isLast: true)) },
            { "rjust", "self, width, fillchar=' ', /", (ref call) => Pad(ref call, static missing => missing) },
            { "rpartition", "self, sep, /", (ref call) => Partition(ref call, isLast: true) },
            { "rsplit", "self, /, sep=None, maxsplit=-1", (ref call) => Split(ref call, fromRight: true) },
            { "rstrip", "self, chars=None, /", (ref call) => Strip(ref call, atStart: false, atEnd: true) },
            { "split", "self, /, sep=None, maxsplit=-1", (ref call) => Split(ref call, fromRight: false) },
            { "splitlines", "self, /, keepends=False", SplitLines },
            { "startswith", "self, prefix, start=None, end=None, /", (ref call) => HasPart(ref call, atEnd: false) },
            { "strip", "self, chars=None, /", (ref call) => Strip(ref call, atStart: true, atEnd: true) },
            { "swapcase", "self, /", SwapCase },
            { "title", "self, /", Title },
            { "translate", "self, table, /", Translate },
            { "upper", "self, /", Upper },
            { "zfill", "self, width, /", FillWithZeros },
        };
        Comparisons.AddTo(table, static value => value.Ref is string);
        Comparisons.AddHash(table);
        table.AddStaticMethod("maketrans", "x, y=, z=, /", MakeTranslation);
        return table;
    }

    private static Value New(ref NativeCall call)
    {
        ClassObject type = call.Object<ClassObject>(0);
        Value text;
        if (!call.Has(1))
            text = "";
        else if (!call.Has(2) && !call.Has(3))
            text = OutputFunctions.Text(ref call, call[1]);
        else if (BytesLike.CanRead(call[1]))
            text = Encodings.Decode(ref call, 1, "str");
        else if (call[1].Ref is string)
            return call.TypeError("decoding str is not supported");
        else
            return call.TypeError($"decoding to str: need a bytes-like object, {call[1].TypeName} found");
        return Payloads.Give(ref call, type, text);
    }

    private static Value GetItem(ref NativeCall call)
    {
        string text = call.String(0);
        CodePoints points = call.Heap.CodePoints;
        int length = points.Length(text);
        if (call[1].Ref is not SliceObject slice)
        {
            Value key = PlainData.Unwrap(call[1]);
            if (key.Ref is BigIntegerObject)
                return call.Raise(ErrorKind.IndexError, "cannot fit 'int' into an index-sized integer");
            if (!key.IsIntegral)
                return call.TypeError($"string indices must be integers, not '{call[1].TypeName}'");
            long index = key.Bits < 0 ? key.Bits + length : key.Bits;
            return (ulong)index >= (ulong)length
                ? call.Raise(ErrorKind.IndexError, "string index out of range")
                : CodePoints.At(text, points.OffsetOf(text, (int)index));
        }
        SliceIndexes range = SliceIndexes.Of(slice, length);
        if (range.Count == length && range.Step == 1)
            return text;
        if (range.Step == 1)
        {
            int start = points.OffsetOf(text, range.Start);
            return Piece(ref call, text.AsSpan(start, points.OffsetOf(text, range.Start + range.Count) - start));
        }
        call.Work(range.Count);
        bool isSimple = points.IsSimple(text);
        if (isSimple && range.Step == -1 && range.Count == length)
        {
            return call.Meter.NewString(length, text, static (room, text) =>
            {
                text.CopyTo(room);
                room.Reverse();
            });
        }
        var buffer = new Formatting.TextBuffer(call.Heap);
        for (int done = 0, index = range.Start; done < range.Count; done++, index += range.Step)
        {
            if (isSimple)
                buffer.Append(text[index]);
            else
                buffer.AppendCode(Characters.CodeAt(text, points.OffsetOf(text, index)));
        }
        return buffer.Finish();
    }

    private static Value Add(ref NativeCall call)
    {
        string text = call.String(0);
        if (PlainData.Unwrap(call[1]).Ref is not string other)
            return SingletonObject.NotImplemented;
        if (text.Length > 0 && other.Length > 0)
            call.Meter.Reserve(ValueMachine.StringBytes((long)text.Length + other.Length));
        return string.Concat(text, other);
    }

    private static Value Multiply(ref NativeCall call)
    {
        string text = call.String(0);
        if (!Repetition.TryCount(call[1], out long count))
            return SingletonObject.NotImplemented;
        if (count <= 0 || text.Length == 0)
            return "";
        if (count == 1)
            return text;
        if (count > MaxUnits)
            return call.MemoryError();
        return call.Meter.NewString(text.Length * count, text, static (room, text) => Repetition.Fill(room, text));
    }
}
