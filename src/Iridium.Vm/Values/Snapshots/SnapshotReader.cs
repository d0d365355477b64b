using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Iridium.Vm.Image;

namespace Iridium.Vm.Values;

/// <summary>Restores a machine from the output of <see cref="SnapshotWriter"/>.</summary>
/// <exception cref="ImageException">
/// The snapshot is corrupt. Invalid casts and out-of-range indexes mean the same.
/// </exception>
internal sealed class SnapshotReader : ObjectVisitor
{
    /// <summary>An object, its class and that class's metaclasses are read recursively.</summary>
    private const int MaxNesting = 2 + ClassFactory.MaxMetaclasses;

    private readonly ByteReader _from;
    private readonly List<HeapObject> _objects = [];
    private readonly List<HeapObject> _libraryObjects = [];
    private readonly List<string> _strings = [];
    private readonly List<Shape> _shapes = [];
    private readonly List<CodeUnit> _units = [];
    private readonly List<HashTable> _keys = [];
    private HeapObject? _current;
    private long _spare;
    private int _nesting;

    private SnapshotReader(ValueMachine machine, ByteReader from)
        : base(machine)
    {
        _from = from;
    }

    public override bool IsReading => true;

    /// <returns>The objects, in the order in which they were written.</returns>
    public static IReadOnlyList<HeapObject> Fill(ValueMachine machine, ByteReader from)
    {
        var reader = new SnapshotReader(machine, from) { IsSnapshot = true };
        MachineFields.Visit(machine, reader);
        reader.ReadObjects();
        if (!MachineFields.GeneratorsFitFrames(machine))
            throw from.Invalid("a generator in the frame of another function");
        if (!from.IsAtEnd)
            throw from.Invalid("trailing bytes");
        return reader._objects;
    }

    /// <summary>
    /// Reads the output of <see cref="SnapshotWriter.TryWriteValues"/> into a machine with the same hash seed.
    /// </summary>
    public static Value[] ReadValues(ValueMachine machine, ByteReader from)
    {
        var reader = new SnapshotReader(machine, from) { IsSnapshot = true };
        Value[]? values = null;
        reader.Visit(ref values);
        reader.ReadObjects();
        return values!;
    }

    /// <remarks>
    /// A list or dict that has shrunk keeps its capacity, so the total is bounded by the memory limit instead.
    /// </remarks>
    public override int ValidateLength(int length, int used)
    {
        if (length > 64 + 4L * used)
            _spare += 16L * (length - used);
        return length >= used && used >= 0 && _spare <= Machine.Meter.Limit
            ? length
            : throw _from.Invalid($"a length of {length} for {used} items");
    }

    public override void Visit(ref Value field) => field = ReadValue();

    public override void Visit(ref long field) => field = _from.Signed();

    public override void Visit(ref int field) => field = checked((int)_from.Signed());

    public override void Visit(ref double field) => field = _from.Float();

    public override void Visit(ref bool field) => field = _from.Byte() != 0;

    public override void Visit([NotNullIfNotNull(nameof(field))] ref string? field) => field = (string?)ReadValue().Ref;

    public override void Visit([NotNullIfNotNull(nameof(field))] ref byte[]? field) =>
        field = _from.Byte() == 0 ? null : _from.Bytes().ToArray();

    public override void Visit([NotNullIfNotNull(nameof(field))] ref Value[]? field)
    {
        int count = _from.Count() - 1;
        field = count < 0 ? null : new Value[count];
        foreach (ref Value item in field.AsSpan())
            item = ReadValue();
    }

    public override void Visit(ref Value[] field, int used)
    {
        field = new Value[ValidateLength(_from.Number(int.MaxValue, "a length"), used)];
        foreach (ref Value item in field.AsSpan(0, used))
            item = ReadValue();
    }

    public override void Visit(ref FunctionBody field)
    {
        field = ReadFunction(_from.Number());
        // A frame or a generator is inside its code. A function is decoded at its first call, as after its `def`.
        if (_current is not FunctionObject)
            field.Prepare();
    }

    public override void VisitTracedFunction(ref int number) => number = ReadFunction(_from.Signed()).Number;

    public override void Visit([NotNullIfNotNull(nameof(unit))] ref CodeUnit? unit, bool isModule)
    {
        int number = _from.Number(_units.Count, "a unit of code");
        if (number == _units.Count)
        {
            byte[] image = _from.Bytes().ToArray();
            Value[]? strings = null;
            Visit(ref strings);
            _units.Add(Machine.Loader.Load(image, isModule, strings!.Select(text => (string)text.Ref!)));
            _units[number].VisitObjects(this);
        }
        unit = _units[number];
    }

    private FunctionBody ReadFunction(long number)
    {
        int count = Machine.Numbering.Functions.Length;
        if (number < 0 || number > count)
            throw _from.Invalid("a function that the program does not have");
        if (number < count)
            return Machine.Program.Functions[number];
        CodeUnit? unit = null;
        Visit(ref unit, isModule: false);
        return unit!.Functions[_from.Number()];
    }

    /// <summary>Numbers the keys of a table that has been read, as <see cref="SnapshotWriter.FindKeys"/> did.</summary>
    public void NoteKeys(HashTable table)
    {
        if (table.CanShareKeys)
            _keys.Add(table);
    }

    public HashTable KeysAt(int number) => _keys[number];

    /// <summary>Describes how an object violates what the engines assume without checking, or returns null.</summary>
    private string? FindProblem(HeapObject item) =>
        item switch
        {
            InstanceObject instance => instance.Shape.IsOpen && instance.SlotAt(0).Ref is not DictObject
                ? "an object whose attributes are not a dict"
                : null,
            { Shape.Count: > 0 } => "attribute slots in an object that has none",
            ClassObject when ClassFactory.IsNestedTooDeeply(item.Class) => "metaclasses that are nested too deeply",
            ModuleObject module when !HasModule(module) => "a module that the program does not have",
            ExceptionObject { Arguments: null } => "an exception without arguments",
            _ => null,
        };

    private bool HasModule(ModuleObject module) =>
        module is { IsLibrary: true, Number: not ModuleObject.Dynamic }
            ? module.Name == "builtins" || Machine.Library.Modules.ContainsKey(module.Name)
            : module.Number < Machine.Program.Modules.Length;

    private void ReadObjects()
    {
        for (int number = 0; number < _objects.Count; number++)
        {
            HeapObject item = _current = _objects[number];
            Visit(ref item.Identity);
            item.Visit(this);
            // A query's image has more modules, and those that were loaded at run time follow them.
            if (item is ModuleObject module && module.Number >= Machine.Numbering.Modules.Length)
                module.Number += Machine.Program.Base.Modules.Length - Machine.Numbering.Modules.Length;
            if (FindProblem(item) is { } problem)
                throw _from.Invalid(problem);
            if (item is InstanceObject)
                continue;
            DictObject? attributes = null;
            Visit(ref attributes);
            if (attributes is not null)
                item.Attributes = attributes;
        }
    }

    private Value ReadValue()
    {
        byte first = _from.Byte();
        if (first >= (byte)ObjectTag.SmallInteger)
            return first - 8L - (byte)ObjectTag.SmallInteger;
        switch ((ObjectTag)first)
        {
            case ObjectTag.Unbound:
                return default;
            case ObjectTag.None:
                return Value.None;
            case ObjectTag.False:
                return false;
            case ObjectTag.True:
                return true;
            case ObjectTag.Integer:
                return _from.Signed();
            case ObjectTag.Float:
                return _from.Float();
            case ObjectTag.Character:
                return CodePoints.Of((char)_from.Byte());
            case ObjectTag.ConstantString:
                return (string)Machine.Constants[_from.Number()].Ref!;
            case ObjectTag.KnownString:
                return _strings[(int)_from.Number()];
            case ObjectTag.NewString:
                _strings.Add(_from.Text());
                return _strings[^1];
            case ObjectTag.LibraryString:
                _strings.Add(LibraryStrings.Share(_from.Text()));
                return _strings[^1];
            case ObjectTag.ImageString:
                _strings.Add(Machine.Program.OwnString(_from.Text()));
                return _strings[^1];
            default:
                return ReadObject((ObjectTag)first);
        }
    }

    private HeapObject ReadObject(ObjectTag tag)
    {
        switch (tag)
        {
            case ObjectTag.KnownObject:
                return _objects[(int)_from.Number() - 1];
            case ObjectTag.ConstantObject:
                return Machine.Program.ConstantObjects[(int)_from.Number()];
            case ObjectTag.LibraryObject:
                string name = _from.Text();
                _libraryObjects.Add(
                    LibraryNames.Of(Machine.Library).Find(name)
                        ?? throw _from.Invalid($"'{name}', which the library does not have")
                );
                return _libraryObjects[^1];
            case ObjectTag.KnownLibraryObject:
                return _libraryObjects[(int)_from.Number()];
            case ObjectTag.NewObject:
                _nesting++;
                if (_nesting > MaxNesting)
                    throw _from.Invalid("metaclasses that are nested too deeply");
                HeapObject item = ReadNew(_from.Byte());
                _nesting--;
                return item;
            default:
                throw _from.Invalid($"a value of unknown kind {tag}");
        }
    }

    private HeapObject ReadNew(byte type)
    {
        // Reserve the object's number before reading its class, which can also be new.
        int place = _objects.Count;
        _objects.Add(null!);
        if (type == ObjectTypes.Library)
        {
            Shape own = ReadShape();
            ClassObject kind = own.Class.IsBuiltIn ? own.Class : (ClassObject)ReadValue().Ref!;
            Func<LibraryObject> create = Array.Find(kind.Mro, one => one.Create is not null)?.Create
                ?? throw _from.Invalid($"an object of type {own.Class.Name}, which cannot be instantiated");
            return _objects[place] = Shaped(create(), own);
        }
        if (ObjectTypes.All[type] == typeof(ClassObject))
        {
            _objects[place] = new ClassObject();
            _objects[place].Shape.Class = (ClassObject)ReadValue().Ref!;
            return _objects[place];
        }
        var item = (HeapObject)RuntimeHelpers.GetUninitializedObject(ObjectTypes.All[type]);
        _objects[place] = item;
        item.Shape = item is ModuleObject ? new Shape((ClassObject)ReadValue().Ref!) : ReadShape();
        return item;
    }

    private static HeapObject Shaped(HeapObject item, Shape shape)
    {
        item.Shape = shape;
        return item;
    }

    private Shape ReadShape()
    {
        int number = (int)_from.Number();
        if (number < _shapes.Count)
            return _shapes[number];
        if (number != _shapes.Count)
            throw _from.Invalid("a shape out of order");
        _shapes.Add(null!);
        var type = (ClassObject)ReadValue().Ref!;
        int names = _from.Count() - 1;
        Shape shape = names < 0 ? type.OpenShape : type.EmptyShape;
        for (; names > 0; names--)
            shape = shape.With((string)ReadValue().Ref!, Machine.Heap);
        return _shapes[number] = shape;
    }
}
