using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>A <c>memoryview</c>: some bytes of a <c>bytes</c> or <c>bytearray</c>, without a copy.</summary>
internal sealed class MemoryView(Value source, int start, int count) : LibraryObject(Type)
{
    private Value _source = source;
    private int _start = start;
    private int _count = count;

    public static ClassObject Type { get; } =
        new("memoryview", "builtins", Classes.Object, static () => new MemoryView(default, 0, 0));

    public static MemberTable Table { get; } = new()
    {
        { "__new__", "cls, object", New },
        { "__len__", "self, /", static (ref call) => Self(ref call)._count },
        { "__iter__", "self, /", static (ref call) => new IteratorObject(IteratorKind.Bytes, new BytesObject(Self(ref call).Copy(ref call))) },
        { "__getitem__", "self, key, /", GetItem },
        { "__setitem__", "self, key, value, /", SetItem },
        { "__bytes__", "self, /", static (ref call) => new BytesObject(Self(ref call).Copy(ref call)) },
        { "__enter__", "self, /", static (ref call) => call[0] },
        { "__exit__", "self, *args", Release },
        { "tobytes", "self, /", static (ref call) => new BytesObject(Self(ref call).Copy(ref call)) },
        { "tolist", "self, /", static (ref call) => call.Call(Classes.List, new BytesObject(Self(ref call).Copy(ref call))) },
        { "hex", "self, /", static (ref call) => call.Call(BytesMembers.Table.Members["hex"], new BytesObject(Self(ref call).Copy(ref call))) },
        { "release", "self, /", Release },
        { "nbytes", static (ref call) => Self(ref call)._count },
        { "itemsize", static (ref call) => 1 },
        { "ndim", static (ref call) => 1 },
        { "shape", static (ref call) => new TupleObject([Self(ref call)._count]) },
        { "strides", static (ref call) => new TupleObject([1]) },
        { "contiguous", static (ref call) => true },
        { "format", static (ref call) => "B" },
        { "readonly", static (ref call) => Self(ref call)._source.Ref is BytesObject },
        { "obj", static (ref call) => Self(ref call)._source },
    };

    /// <summary>What it shows; less if a bytearray has shrunk meanwhile.</summary>
    public ReadOnlySpan<byte> Content
    {
        get
        {
            if (!_source.IsBound) throw ProgramErrors.Value("operation forbidden on released memoryview object");
            ReadOnlySpan<byte> all = PlainData.Bytes(_source);
            return all[Math.Min(_start, all.Length)..Math.Min(_start + _count, all.Length)];
        }
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _source);
        fields.Visit(ref _start);
        fields.Visit(ref _count);
    }

    public override bool TryHash(Meter meter, int seed, out long hash) => _source.Ref is ByteArrayObject
        ? throw ProgramErrors.Value("cannot hash writable memoryview object")
        : PlainData.TryHash(meter, BytesLike.Unwrap(meter, this), seed, out hash);

    public override bool TryEquals(Meter meter, Value other, out bool equal)
    {
        meter.Scan<byte>(_count);
        equal = other.Ref is MemoryView view ? Content.SequenceEqual(view.Content)
            : BytesLike.Is(other) && Content.SequenceEqual(PlainData.Bytes(PlainData.Unwrap(other)));
        return true;
    }

    /// <summary>
    /// CPython counts the views of a bytearray. Here the living objects are searched, if there was one.
    /// </summary>
    public static bool ExistsOf(ValueMachine machine, ByteArrayObject array) => array.MayHaveView =
        array.MayHaveView && MemoryCounter.Finds(machine, item => (item as MemoryView)?._source.Ref == array);

    private static MemoryView Self(ref NativeCall call) => call.Object<MemoryView>(0);

    private static Value New(ref NativeCall call)
    {
        if (call[1].Ref is MemoryView view) return new MemoryView(view._source, view._start, view._count);
        if (call[1].Ref is ByteArrayObject array) array.MayHaveView = true;
        return BytesLike.Is(call[1])
            ? new MemoryView(PlainData.Unwrap(call[1]), 0, PlainData.Bytes(PlainData.Unwrap(call[1])).Length)
            : call.Raise(ErrorKind.TypeError, $"memoryview: a bytes-like object is required, not '{Classes.Of(call[1]).FullName}'");
    }

    private static Value Release(ref NativeCall call)
    {
        Self(ref call)._source = default;
        return Value.None;
    }

    private byte[] Copy(ref NativeCall call) => call.Meter.Copy(Content);

    private static Value GetItem(ref NativeCall call)
    {
        MemoryView view = Self(ref call);
        if (call[1].Ref is not SliceObject slice)
            return (long)view.Content[SequenceItems.Place(call[1], view.Content.Length, "memoryview", "index out of bounds on dimension 1")];
        SliceIndexes range = SliceIndexes.Of(slice, view.Content.Length);
        return range.Step == 1
            ? new MemoryView(view._source, view._start + range.Start, range.Count)
            : call.Raise(ErrorKind.NotImplementedError,
                "memoryview slices have a step of 1 in Iridium: slice bytes(view) instead");
    }

    private static Value SetItem(ref NativeCall call)
    {
        MemoryView view = Self(ref call);
        if (view._source.Ref is not ByteArrayObject target) return call.Raise(ErrorKind.TypeError, "cannot modify read-only memory");
        if (call[1].Ref is not SliceObject slice)
        {
            int place = SequenceItems.Place(call[1], view.Content.Length, "memoryview", "index out of bounds on dimension 1");
            target.Bytes[view._start + place] = BytesLike.OneOf(call[2]);
            return Value.None;
        }
        SliceIndexes range = SliceIndexes.Of(slice, view.Content.Length);
        if (!BytesLike.TryGet(ref call, call[2], out ReadOnlySpan<byte> bytes)) return Iterables.Leave(ref call, 2);
        if (range.Step != 1 || range.Count != bytes.Length)
            return call.Raise(ErrorKind.ValueError, "memoryview assignment: lvalue and rvalue have different structures");
        call.Meter.ScratchCopy(bytes).CopyTo(target.Bytes[(view._start + range.Start)..]);
        return Value.None;
    }
}
