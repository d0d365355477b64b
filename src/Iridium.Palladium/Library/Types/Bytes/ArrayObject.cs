using Iridium.Palladium.Library.Modules;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// The base class of <c>array.array</c>: typed items in a <c>bytearray</c>. It is native so that other natives can read
/// it as a buffer, and so that single items are fast. Everything else is in <c>array.py</c>.
/// </summary>
internal sealed class ArrayObject(Value data, int code) : LibraryObject(Type)
{
    private Value _data = data;
    private int _code = code;

    public static ClassObject Type { get; } =
        new("Array", "_array", Classes.Object, static () => new ArrayObject(default, 'B'));

    public static NativeModule Module { get; } =
        new("_array", new MemberTable { { "Array", Type } })
        {
            Types =
            {
                [Type] = new()
                {
                    { "__new__", "cls, typecode, /", New },
                    { "__len__", "self, /", (ref call) => Self(ref call).Count },
                    { "__getitem__", "self, key, /", GetItem },
                    { "__setitem__", "self, key, value, /", SetItem },
                    { "append", "self, v, /", Append },
                    { "typecode", (ref call) => CodePoints.Of((char)Self(ref call)._code) },
                    { "itemsize", (ref call) => Self(ref call).ItemSize },
                    { "_data", (ref call) => Self(ref call)._data },
                },
            },
        };

    public ByteArrayObject Data => (ByteArrayObject)_data.Ref!;

    public int Code => _code;

    private int ItemSize => ItemFormat.SizeOf(_code);

    private int Count => Data.Count / ItemSize;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _data);
        fields.Visit(ref _code);
    }

    private static ArrayObject Self(ref NativeCall call) => call.Object<ArrayObject>(0);

    private static Value New(ref NativeCall call) =>
        call.String(1) is [var code] && "bBuwhHiIlLqQfd".Contains(code)
            ? new ArrayObject(new ByteArrayObject(call.Meter, []), code)
            {
                Shape = call.Object<ClassObject>(0).EmptyShape,
            }
            : call.ValueError("bad typecode (must be b, B, u, w, h, H, i, I, l, L, q, Q, f or d)");

    private static Value GetItem(ref NativeCall call)
    {
        if (call[1].Ref is SliceObject)
            return call.Defer("call_special", "_get_slice", call[0], call[1]);
        ArrayObject array = Self(ref call);
        return ItemFormat.Read(call.Meter, array._code, array.ItemAt(ref call, "array index out of range"));
    }

    private static Value SetItem(ref NativeCall call)
    {
        if (call[1].Ref is SliceObject)
            return call.Defer("call_special", "_set_slice", call[0], call[1], call[2]);
        ArrayObject array = Self(ref call);
        array.Write(ref call, 2, array.ItemAt(ref call, "array assignment index out of range"));
        return Value.None;
    }

    private static Value Append(ref NativeCall call)
    {
        ArrayObject array = Self(ref call);
        Span<byte> item = stackalloc byte[sizeof(long)];
        array.Write(ref call, 1, item);
        if (MemoryView.ExistsOf(call.Machine, array.Data))
            return call.Raise(ErrorKind.BufferError, "cannot resize an array that is exporting buffers");
        array.Data.Replace(call.Meter, array.Data.Count, 0, item[..array.ItemSize]);
        return Value.None;
    }

    private Span<byte> ItemAt(ref NativeCall call, string outOfRange) =>
        Data.Bytes[(SequenceItems.ResolveIndex(call[1], Count, "array", outOfRange) * ItemSize)..];

    private void Write(ref NativeCall call, int argument, scoped Span<byte> item)
    {
        int excess = ItemFormat.Write(ref call, argument, _code, item);
        if (excess == 0)
            return;
        string type = _code switch
        {
            'b' => "signed char",
            'B' => "unsigned byte integer",
            'h' => "signed short integer",
            'H' => "unsigned short",
            'i' => "signed integer",
            'I' => "unsigned int",
            _ => char.IsAsciiLetterUpper((char)_code) ? "unsigned long" : "long",
        };
        throw ProgramErrors.Overflow(
            excess < 0 && _code is 'I' or 'L' or 'Q' ? $"can't convert negative value to {type}"
            : ItemSize == sizeof(long) ? $"Python int too large to convert to C {type}"
            : $"{type} is {(excess < 0 ? "less than minimum" : "greater than maximum")}"
        );
    }
}
