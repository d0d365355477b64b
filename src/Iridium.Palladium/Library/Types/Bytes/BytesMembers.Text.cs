using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <remarks>The methods that mirror those of <c>str</c>.</remarks>
internal static partial class BytesMembers
{
    /// <summary>The shared methods, with the indexes of their bytes parameters.</summary>
    private static (string Name, string Parameters, int[] Parts)[] StringMethods =>
        [
            ("capitalize", "self, /", []),
            ("center", "self, width, fillchar=, /", [2]),
            ("expandtabs", "self, /, tabsize=8", []),
            ("ljust", "self, width, fillchar=, /", [2]),
            ("lower", "self, /", []),
            ("partition", "self, sep, /", [1]),
            ("replace", "self, old, new, count=-1, /", [1, 2]),
            ("rjust", "self, width, fillchar=, /", [2]),
            ("rpartition", "self, sep, /", [1]),
            ("rsplit", "self, /, sep=None, maxsplit=-1", [1]),
            ("split", "self, /, sep=None, maxsplit=-1", [1]),
            ("splitlines", "self, /, keepends=False", []),
            ("swapcase", "self, /", []),
            ("title", "self, /", []),
            ("upper", "self, /", []),
            ("zfill", "self, width, /", []),
        ];

    private static void AddStringMethods(MemberTable table)
    {
        AddScans(table);
        foreach ((string name, string parameters, int[] parts) in StringMethods)
        {
            var method = (NativeFunction)StringMembers.Table.Members[name].Ref!;
            table.Add(name, parameters, (ref call) => CallStringMethod(ref call, method, parts));
        }
    }

    private static Value CallStringMethod(ref NativeCall call, NativeFunction method, int[] parts)
    {
        // Padding that adds nothing takes constant time.
        if (method.Name is "center" or "ljust" or "rjust" or "zfill" && call[0].Ref is BytesObject whole)
        {
            bool isWideEnough = call[1].IsInteger && call[1].Bits <= whole.Count;
            bool hasValidFill = call.Count < 3 || !call.Has(2) || call[2].Ref is BytesObject { Count: 1 };
            if (isWideEnough && hasValidFill)
                return whole;
        }
        Span<Value> arguments = call.Meter.Scratch<Value>(call.Count);
        for (int index = 0; index < arguments.Length; index++)
            arguments[index] = call[index];
        arguments[0] = ToText(ref call, Self(ref call), hidesFeeds: method.Name == "splitlines");
        foreach (int part in parts)
        {
            if (call[part].IsNone)
                continue;
            if (!call.Has(part))
            {
                arguments[part] = " ";
                continue;
            }
            if (!BytesLike.CanRead(call[part]))
                return method.Name is not ("center" or "ljust" or "rjust")
                    ? RaiseNotBytes(ref call, part)
                    : call.TypeError(
                        $"{method.Name}() argument 2 must be a byte string of length 1, not " + $"{call[part].TypeName}"
                    );
            arguments[part] = ToText(ref call, BytesLike.Read(call[part]));
        }
        var text = new NativeCall(call.Machine, arguments, method);
        Value result = method.Code(ref text);
        // As in CPython, bytes that a method leaves unchanged are not copied.
        return ReferenceEquals(result.Ref, arguments[0].Ref) && call[0].Ref is BytesObject
            ? call[0]
            : FromText(ref call, result);
    }

    /// <summary>
    /// Maps non-ASCII bytes to private-use characters, which, like those bytes, have no case and are neither spaces nor
    /// line breaks.
    /// </summary>
    /// <param name="hidesFeeds">
    /// Whether to map the vertical tab and the form feed too: in bytes they are spaces, but not line breaks.
    /// </param>
    private static string ToText(ref NativeCall call, scoped ReadOnlySpan<byte> bytes, bool hidesFeeds = false)
    {
        call.Work(bytes.Length / 8);
        return call.Meter.NewString(bytes.Length, bytes, (text, bytes) =>
        {
            for (int index = 0; index < text.Length; index++)
                text[index] =
                    bytes[index] is < 0x80 and not (>= 0x1C and <= 0x1F)
                    && !(hidesFeeds && bytes[index] is 0x0B or 0x0C)
                        ? (char)bytes[index]
                        : (char)(0xE000 + bytes[index]);
        });
    }

    private static Value FromText(ref NativeCall call, Value result)
    {
        switch (result.Ref)
        {
            case string text:
                call.Work(text.Length / 8);
                byte[] bytes = ChargeForBytes(ref call, text.Length);
                for (int index = 0; index < bytes.Length; index++)
                    bytes[index] = (byte)text[index];
                return Make(ref call, bytes);
            case ListObject list:
                foreach (ref Value item in list.Items)
                    item = FromText(ref call, item);
                return list;
            case TupleObject tuple:
                Value[] items = call.Meter.NewArray<Value>(tuple.Count);
                for (int index = 0; index < items.Length; index++)
                    items[index] = FromText(ref call, tuple[index]);
                return new TupleObject(items);
            default:
                return result;
        }
    }
}
