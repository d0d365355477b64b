using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>A one-dimensional <c>memoryview</c> of a <c>bytes</c>, <c>bytearray</c> or <c>array</c>.</summary>
internal sealed class MemoryView() : LibraryObject(Type)
{
    /// <summary>Unbound once the view is released.</summary>
    private Value _owner;

    // The start and the stride are in bytes, the count is in items.
    private int _start,
        _stride = 1,
        _count,
        _format = 'B';
    private bool _isReadOnly;

    public static ClassObject Type { get; } =
        new("memoryview", "builtins", Classes.Object, static () => new MemoryView());

    public static MemberTable Table { get; } =
        new()
        {
            {
                "__new__",
                "cls, object",
                (ref call) =>
                    Of(call[1])?.Clone()
                    ?? call.TypeError($"memoryview: a bytes-like object is required, not '{call[1].TypeName}'")
            },
            { "__len__", "self, /", (ref call) => Self(ref call)._count },
            { "__iter__", "self, /", (ref call) => call.Defer("iterate_items", Self(ref call)) },
            { "__getitem__", "self, key, /", RetriedCalls.WithIndex(GetItem) },
            { "__setitem__", "self, key, value, /", RetriedCalls.WithIndex(SetItem) },
            {
                "__delitem__",
                "self, key, /",
                (ref call) =>
                    call.TypeError(
                        Self(ref call)._isReadOnly ? "cannot modify read-only memory" : "cannot delete memory"
                    )
            },
            { "__enter__", "self, /", (ref call) => Self(ref call) },
            { "__exit__", "self, *args", Release },
            { "release", "self, /", Release },
            { "tobytes", "self, /, order=None", (ref call) => Self(ref call).ToBytes(call.Meter) },
            { "tolist", "self, /", (ref call) => call.Call(Classes.List, Self(ref call)) },
            { "hex", "self, /, sep=, bytes_per_sep=1", Hexadecimal },
            { "cast", "self, /, format, shape=None", Cast },
            { "toreadonly", "self, /", ToReadOnly },
            { "nbytes", (ref call) => Self(ref call).ByteCount },
            { "itemsize", (ref call) => Self(ref call).ItemSize },
            { "ndim", (ref call) => 1 },
            { "shape", (ref call) => new TupleObject([Self(ref call)._count]) },
            { "strides", (ref call) => new TupleObject([Self(ref call)._stride]) },
            { "suboffsets", (ref call) => TupleObject.Empty },
            { "contiguous", (ref call) => Self(ref call).IsContiguous },
            { "c_contiguous", (ref call) => Self(ref call).IsContiguous },
            { "f_contiguous", (ref call) => Self(ref call).IsContiguous },
            { "format", (ref call) => CodePoints.Of((char)Self(ref call)._format) },
            { "readonly", (ref call) => Self(ref call)._isReadOnly },
            { "obj", (ref call) => Self(ref call)._owner },
        };

    /// <exception cref="ProgramError">The view is released, or has a step.</exception>
    public ReadOnlySpan<byte> Content =>
        IsContiguous
            ? BytesAt(_start, ByteCount)
            : throw new ProgramError(ErrorKind.BufferError, "memoryview: underlying buffer is not C-contiguous");

    /// <summary>The mutable form of <see cref="Content"/>. Raises an error if the bytes are read-only.</summary>
    public Span<byte> WritableContent =>
        Content.Length is var length && _isReadOnly
            ? throw ProgramErrors.Type("argument must be read-write bytes-like object, not memoryview")
            : Storage!.Bytes.Slice(_start, length);

    private ByteArrayObject? Storage => (_owner.Ref as ArrayObject)?.Data ?? _owner.Ref as ByteArrayObject;

    private int ItemSize => ItemFormat.SizeOf(_format);

    private int ByteCount => _count * ItemSize;

    private bool IsContiguous => _stride == ItemSize || _count <= 1;

    /// <summary>A view of a buffer for use within one native call, or null if the value is not a buffer.</summary>
    public static MemoryView? Of(Value buffer)
    {
        if (buffer.Ref is MemoryView other)
            return other.Alive();
        if (!BytesLike.CanRead(buffer))
            return null;
        var view = new MemoryView { _owner = buffer, _format = (buffer.Ref as ArrayObject)?.Code ?? 'B' };
        view._stride = view.ItemSize;
        view._count = BytesLike.Read(buffer).Length / view.ItemSize;
        view._isReadOnly = view.Storage is null;
        return view;
    }

    /// <summary>
    /// CPython counts the views of a <c>bytearray</c>. Here the live objects are searched, if there ever was one.
    /// </summary>
    public static bool ExistsOf(ValueMachine machine, ByteArrayObject array) =>
        array.MayHaveView =
            array.MayHaveView
            && machine.ViewSearch.Finds(machine, item => (item as MemoryView)?.Storage == array) == true;

    public BytesObject ToBytes(Meter meter)
    {
        if (IsContiguous)
            return new BytesObject(meter.Copy(Content));
        meter.Work(_count);
        byte[] bytes = meter.NewArray<byte>(ByteCount);
        for (int index = 0; index < _count; index++)
            ItemAt(index).CopyTo(bytes.AsSpan(index * ItemSize));
        return new BytesObject(bytes);
    }

    public bool IsReleased => !_owner.IsBound;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _owner);
        fields.Visit(ref _start);
        fields.Visit(ref _stride);
        fields.Visit(ref _count);
        fields.Visit(ref _format);
        fields.Visit(ref _isReadOnly);
    }

    public override long? Hash(Heap heap, int seed) =>
        !_isReadOnly || Storage is not null ? throw ProgramErrors.Value("cannot hash writable memoryview object")
        : _format is not ('B' or 'b' or 'c')
            ? throw ProgramErrors.Value("memoryview: hashing is restricted to formats 'B', 'b' or 'c'")
        : PlainData.TryHash(heap, ToBytes(heap.Meter), seed, out long hash) ? hash
        : null;

    public override bool? IsEqual(Heap heap, Value other) =>
        !_owner.IsBound || other.Ref is MemoryView { _owner.IsBound: false }
            ? ReferenceEquals(this, other.Ref)
            : Of(other) is { } view && _count == view._count && HasItemsOf(heap, view);

    private bool HasItemsOf(Heap heap, MemoryView other)
    {
        bool comparesAsBytes = _format == other._format && _format is not ('f' or 'd');
        if (comparesAsBytes && IsContiguous && other.IsContiguous)
        {
            heap.Meter.Scan<byte>(ByteCount);
            return Content.SequenceEqual(other.Content);
        }
        heap.Meter.Work(4L * _count);
        for (int index = 0; index < _count; index++)
        {
            Value own = Read(heap.Meter, index);
            Value others = other.Read(heap.Meter, index);
            bool isNan = own.IsFloat && double.IsNaN(own.Float);
            if (isNan || !PlainData.TryEquals(heap, own, others, out bool equal) || !equal)
                return false;
        }
        return true;
    }

    private static MemoryView Self(ref NativeCall call) => call.Object<MemoryView>(0).Alive();

    private MemoryView Alive() =>
        _owner.IsBound ? this : throw ProgramErrors.Value("operation forbidden on released memoryview object");

    /// <summary>A view that the program may keep, which prevents resizing.</summary>
    private MemoryView Clone()
    {
        Storage?.MayHaveView = true;
        return new MemoryView
        {
            _owner = _owner,
            _start = _start,
            _stride = _stride,
            _count = _count,
            _format = _format,
            _isReadOnly = _isReadOnly,
        };
    }

    private ReadOnlySpan<byte> BytesAt(int start, int length)
    {
        ReadOnlySpan<byte> all = BytesLike.Read(Alive()._owner);
        return start + length <= all.Length
            ? all.Slice(start, length)
            : throw new ProgramError(ErrorKind.BufferError, "memoryview: the underlying buffer was resized");
    }

    private ReadOnlySpan<byte> ItemAt(int index) => BytesAt(_start + index * _stride, ItemSize);

    private Span<byte> WritableItemAt(int index) =>
        Storage!.Bytes.Slice(_start + index * _stride, ItemAt(index).Length);

    private Value Read(Meter meter, int index) => ItemFormat.Read(meter, _format, ItemAt(index));

    private MemoryView Slice(SliceObject slice)
    {
        SliceIndexes range = SliceIndexes.Of(slice, _count);
        MemoryView part = Clone();
        part._count = range.Count;
        if (range.Count > 0)
            part._start += range.Start * _stride;
        if (range.Count > 1)
            part._stride *= (int)range.Step;
        return part;
    }

    private int IndexAt(ref NativeCall call) =>
        call[1].IsIntegral || PlainData.IsNumber(PlainData.Unwrap(call[1])) && !call[1].IsFloat
            ? SequenceItems.ResolveIndex(call[1], _count, "memoryview", "index out of bounds on dimension 1")
            : throw ProgramErrors.Type("memoryview: invalid slice key");

    private static Value Release(ref NativeCall call)
    {
        call.Object<MemoryView>(0)._owner = default;
        return Value.None;
    }

    private static Value Hexadecimal(ref NativeCall call)
    {
        Value hex = BytesMembers.Table.Members["hex"];
        Value bytes = Self(ref call).ToBytes(call.Meter);
        return call.Has(1) ? call.Call(hex, bytes, call[1], call[2]) : call.Call(hex, bytes);
    }

    private static Value ToReadOnly(ref NativeCall call)
    {
        MemoryView view = Self(ref call).Clone();
        view._isReadOnly = true;
        return view;
    }

    private static Value Cast(ref NativeCall call)
    {
        MemoryView source = Self(ref call),
            view = source.Clone();
        if (!source.IsContiguous)
            return call.TypeError("memoryview: casts are restricted to C-contiguous views");
        view._format = call.String(1) is [_] or ['@', _] ? call.String(1)[^1] : 0;
        if (view.ItemSize == 0 || view._format is 'u' or 'w')
            return call.ValueError(
                "memoryview: destination format must be a native single character format prefixed with an optional '@'"
            );
        if (source._format is not ('B' or 'b' or 'c') && view._format is not ('B' or 'b' or 'c'))
            return call.TypeError("memoryview: cannot cast between two non-byte formats");
        if (source.ByteCount % view.ItemSize != 0)
            return call.TypeError("memoryview: length is not a multiple of itemsize");
        view._stride = view.ItemSize;
        view._count = source.ByteCount / view.ItemSize;
        if (call[2].IsNone)
            return view;
        if (
            call[2].Ref is not (ListObject or TupleObject)
            || !Iterables.TryTake(ref call, call[2], out ReadOnlySpan<Value> shape)
        )
            return call.TypeError("shape must be a list or a tuple");
        if (shape is not [var length])
            return call.Raise(
                ErrorKind.NotImplementedError,
                $"memoryview: only one dimension is supported{UnsupportedApis.Note}"
            );
        return length.IsIntegral && length.Bits == view._count
            ? view
            : call.TypeError("memoryview: product(shape) * itemsize != buffer size");
    }

    private static Value GetItem(ref NativeCall call)
    {
        MemoryView view = Self(ref call);
        return call[1].Ref is SliceObject slice ? view.Slice(slice) : view.Read(call.Meter, view.IndexAt(ref call));
    }

    private static Value SetItem(ref NativeCall call)
    {
        MemoryView view = Self(ref call);
        if (view._isReadOnly)
            return call.TypeError("cannot modify read-only memory");
        if (call[1].Ref is not SliceObject slice)
            return ItemFormat.Write(ref call, 2, view._format, view.WritableItemAt(view.IndexAt(ref call))) == 0
                ? Value.None
                : call.ValueError($"memoryview: invalid value for format '{(char)view._format}'");
        MemoryView target = view.Slice(slice);
        if (Of(call[2]) is not { } source)
            return call.TypeError($"a bytes-like object is required, not '{call[2].TypeName}'");
        if (source._count != target._count || source._format != target._format)
            return call.ValueError("memoryview assignment: lvalue and rvalue have different structures");
        target.Assign(call.Meter, source);
        return Value.None;
    }

    private void Assign(Meter meter, MemoryView source)
    {
        meter.Scan<byte>(ByteCount);
        // The two may overlap. CopyTo allows for that; a loop needs a copy.
        ReadOnlySpan<byte> bytes = IsContiguous && source.IsContiguous ? source.Content : source.ToBytes(meter).Bytes;
        if (IsContiguous)
        {
            bytes.CopyTo(WritableContent);
            return;
        }
        meter.Work(_count);
        for (int index = 0; index < _count; index++)
            bytes.Slice(index * ItemSize, ItemSize).CopyTo(WritableItemAt(index));
    }
}
