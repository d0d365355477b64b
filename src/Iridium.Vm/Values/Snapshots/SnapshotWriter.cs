using System.Diagnostics.CodeAnalysis;
using Iridium.Vm.Image;

namespace Iridium.Vm.Values;

/// <summary>
/// Serializes a program's state. On first encounter only an object's type is written. Fields follow in encounter order,
/// so neither cycles nor depth cause recursion.
/// </summary>
internal sealed class SnapshotWriter : ObjectVisitor
{
    /// <summary>
    /// A longer string of an image is looked up by its content only once, because millions of references can lead to
    /// it.
    /// </summary>
    private const int MaxRehashedLength = 64;

    private readonly Dictionary<string, (string, int)> _resolved = new(ReferenceEqualityComparer.Instance);
    private readonly ByteWriter _to;
    private readonly LibraryStrings _libraryStrings;
    private readonly KeyPool _keyPool = new();

    /// <summary>For the first dict with some keys, the latest one whose keys were written, and their number.</summary>
    private readonly Dictionary<HashTable, (HashTable Table, int Number)> _writtenKeys = [];
    private int _keyCount;
    private readonly List<HeapObject> _objects = [];

    /// <summary>Strings are shared by identity, so that a restored machine counts the same memory.</summary>
    private readonly Dictionary<string, int> _strings = new(ReferenceEqualityComparer.Instance);

    private readonly Dictionary<HeapObject, int> _libraryObjects = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<Shape, int> _shapes = [];
    private readonly Dictionary<CodeUnit, int> _units = [];

    /// <summary>An object with a higher mark has been written, and the difference is its number.</summary>
    private readonly int _firstMark;

    private ISnapshotMapping? _mapping;
    private (List<NumberUse>? Uses, int MaxBytes) _outline;
    private HeapObject? _current;
    private bool _hasNativeFunctions;

    private SnapshotWriter(ValueMachine machine, ByteWriter to)
        : base(machine)
    {
        _to = to;
        _libraryStrings = LibraryStrings.Of(machine.Library);
        IsSnapshot = true;
        _firstMark = machine.Marks.BeginTraversal();
    }

    /// <param name="mapping">
    /// Replaces objects and relocates functions, if the heap has objects of another image.
    /// </param>
    /// <param name="outline">Receives the uses of numbers, as far as a length.</param>
    public static void Write(
        ValueMachine machine,
        ByteWriter to,
        ISnapshotMapping? mapping = null,
        (List<NumberUse>? Uses, int MaxBytes) outline = default
    )
    {
        var writer = new SnapshotWriter(machine, to) { _mapping = mapping, _outline = outline };
        MachineFields.Visit(machine, writer);
        writer.TryWriteObjects(static _ => true);
    }

    /// <summary>
    /// Writes some of a program's values for <see cref="SnapshotReader.ReadValues"/>, provided that they refer to no
    /// code and no other state.
    /// </summary>
    /// <returns>
    /// False if they contain anything but built-in scalars and containers. The output is then incomplete.
    /// </returns>
    public static bool TryWriteValues(ValueMachine machine, Value[] values, ByteWriter to)
    {
        var writer = new SnapshotWriter(machine, to);
        writer.Visit(ref values!);
        return writer.TryWriteObjects(static item =>
                item.Class == Classes.List
                || item.Class == Classes.Dict
                || item.Class == Classes.Tuple
                || item.Class == Classes.Set
                || item.Class == Classes.FrozenSet
                || item.Class == Classes.Bytes
                || (item is BigIntegerObject && item.Class.IsBuiltIn)
            ) && !writer._hasNativeFunctions;
    }

    public override void Visit(ref Value field)
    {
        switch (field.Ref)
        {
            case null:
                Tag(ObjectTag.Unbound);
                break;
            case string text:
                String(text);
                break;
            case not null when field.Object is { } item:
                _hasNativeFunctions |= item is NativeFunction;
                Object(item);
                break;
            case object tag when tag == Value.IntegerTag:
                if (field.Bits is >= -8 and < 256 - (int)ObjectTag.SmallInteger - 8)
                {
                    _to.Byte((byte)(field.Bits + 8 + (int)ObjectTag.SmallInteger));
                    break;
                }
                Tag(ObjectTag.Integer);
                _to.Signed(field.Bits);
                break;
            case object tag when tag == Value.FloatTag:
                Tag(ObjectTag.Float);
                _to.Float(field.Float);
                break;
            default:
                Tag(
                    field.IsNone ? ObjectTag.None
                    : field.Bits != 0 ? ObjectTag.True
                    : ObjectTag.False
                );
                break;
        }
    }

    public override void Visit(ref long field) => _to.Signed(field);

    public override void Visit(ref int field) => _to.Signed(field);

    public override void Visit(ref double field) => _to.Float(field);

    public override void Visit(ref bool field) => _to.Byte(field ? (byte)1 : (byte)0);

    public override void Visit([NotNullIfNotNull(nameof(field))] ref string? field)
    {
        if (field is null)
            Tag(ObjectTag.Unbound);
        else
            String(field);
    }

    public override void Visit([NotNullIfNotNull(nameof(field))] ref byte[]? field)
    {
        _to.Byte(field is null ? (byte)0 : (byte)1);
        if (field is not null)
            _to.Bytes(field);
    }

    public override void Visit([NotNullIfNotNull(nameof(field))] ref Value[]? field)
    {
        _to.Number(field is null ? 0 : field.Length + 1);
        foreach (ref Value item in field.AsSpan())
            Visit(ref item);
    }

    public override void Visit(ref Value[] field, int used)
    {
        _to.Number(field.Length);
        for (int index = 0; index < used; index++)
            Visit(ref field[index]);
    }

    /// <summary>
    /// A function of a unit is the first number that the image does not have, its unit, and its index there.
    /// </summary>
    public override void Visit(ref FunctionBody field)
    {
        _to.Number(StaysInUnit(field) ? Machine.Numbering.Functions.Length : _mapping?.NumberOf(field) ?? field.Number);
        WriteUnitOf(field);
    }

    public override void VisitTracedFunction(ref int number)
    {
        FunctionBody function = _mapping?.FunctionInTraceback(_current!, number) ?? Machine.Program.Functions[number];
        _to.Signed(StaysInUnit(function) ? Machine.Numbering.Functions.Length : _mapping?.NumberOf(function) ?? number);
        WriteUnitOf(function);
    }

    public override void Visit([NotNullIfNotNull(nameof(unit))] ref CodeUnit? unit, bool isModule)
    {
        bool isNew = _units.TryAdd(unit!, _units.Count);
        if (isNew)
            Note(Numbered.Unit, _units.Count - 1);
        Reference(Numbered.Unit, _units[unit!]);
        if (!isNew)
            return;
        _to.Bytes(unit!.Image);
        Value[]? strings = unit.Strings;
        Visit(ref strings);
        unit.VisitObjects(this);
    }

    /// <summary>The target of a transfer has the modules in its image.</summary>
    private bool StaysInUnit(FunctionBody function) =>
        function.Code.Unit is { } unit && (_mapping is null || !unit.IsModule);

    private void WriteUnitOf(FunctionBody function)
    {
        if (!StaysInUnit(function))
            return;
        CodeUnit? unit = function.Code.Unit!;
        Visit(ref unit, isModule: false);
        _to.Number(function.Number - unit.Place.Functions.Start);
    }

    /// <summary>
    /// Returns the number of a dict's keys if they have been written, whose complement the caller must write next.
    /// Otherwise the keys must be written now.
    /// </summary>
    /// <remarks>They must be the very same strings, because memory is counted by their identity.</remarks>
    public int? FindKeys(HashTable table)
    {
        if (!table.CanShareKeys)
            return null;
        HashTable first = _keyPool.FirstLike(table);
        if (
            _writtenKeys.TryGetValue(first, out (HashTable Table, int Number) known)
            && HaveSameStrings(table, known.Table)
        )
        {
            Note(Numbered.Keys);
            return known.Number;
        }
        // This is the varint of the number's complement.
        Note(Numbered.Keys, 2 * _keyCount + 1);
        _writtenKeys[first] = (table, _keyCount++);
        return null;
    }

    /// <summary>Strings that are written by their content are the same if they are equal, as these keys are.</summary>
    private bool HaveSameStrings(HashTable table, HashTable other)
    {
        for (int index = table.SharesKeysWith(other) ? table.End : 0; index < table.End; index++)
        {
            string key = table.KeyAt(index).String!;
            string otherKey = other.KeyAt(index).String!;
            if (ReferenceEquals(key, otherKey) || CodePoints.IsShared(key))
                continue;
            if (!ReferenceEquals(Resolve(key).Text, Resolve(otherKey).Text))
                return false;
        }
        return true;
    }

    private bool TryWriteObjects(Func<HeapObject, bool> isAllowed)
    {
        for (int number = 0; number < _objects.Count; number++)
        {
            HeapObject item = _current = _objects[number];
            if (!isAllowed(item))
                return false;
            Visit(ref item.Identity);
            item.Visit(this);
            if (item is InstanceObject)
                continue;
            DictObject? attributes = item.Attributes;
            Visit(ref attributes);
        }
        return true;
    }

    private void Tag(ObjectTag tag) => _to.Byte((byte)tag);

    private void Reference(Numbered kind, int number)
    {
        Note(kind);
        _to.Number(number);
    }

    private void Note(Numbered kind, int defined = -1)
    {
        if (_outline.Uses is { } uses && _to.TotalLength <= _outline.MaxBytes)
            uses.Add(new NumberUse((int)_to.TotalLength, kind, defined));
    }

    private void String(string text)
    {
        if (text.Length == 1 && text[0] <= '\xFF')
        {
            Tag(ObjectTag.Character);
            _to.Byte((byte)text[0]);
            return;
        }
        int number = Machine.Program.NumberOf(text);
        if (_mapping is null && number == ProgramCode.Unnumbered && text.Length <= MaxRehashedLength)
            text = Machine.Program.OwnString(text);
        else if (_mapping is not null || number == ProgramCode.Unnumbered)
            (text, number) = Resolve(text);
        if (number >= 0)
        {
            Tag(ObjectTag.ConstantString);
            _to.Number(number);
        }
        else if (_strings.TryAdd(text, _strings.Count))
        {
            Tag(
                number == ProgramCode.Unnumbered ? ObjectTag.ImageString
                : _libraryStrings.Contains(text) ? ObjectTag.LibraryString
                : ObjectTag.NewString
            );
            Note(Numbered.String, _strings.Count - 1);
            _to.Text(text);
        }
        else
        {
            Tag(ObjectTag.KnownString);
            Reference(Numbered.String, _strings[text]);
        }
    }

    /// <summary>
    /// Returns the string to write in place of one that might belong to an image, and its number there.
    /// </summary>
    private (string Text, int Number) Resolve(string given)
    {
        bool isLong = given.Length > MaxRehashedLength;
        if (isLong && _resolved.TryGetValue(given, out (string, int) known))
            return known;
        string text = _mapping?.Replace(given) ?? given;
        int number = Machine.Program.NumberOf(text);
        // The reader finds a name by its content, so equal names of the image are written as one.
        if (number == ProgramCode.Unnumbered)
            text = Machine.Program.OwnString(text);
        if (isLong)
            _resolved[given] = (text, number);
        return (text, number);
    }

    private void Object(HeapObject item)
    {
        if (_mapping is not null)
            item = _mapping.Replace(item);
        if (item.Mark > _firstMark)
        {
            Tag(ObjectTag.KnownObject);
            Reference(Numbered.Object, item.Mark - _firstMark);
            return;
        }
        if (item.Mark == HeapObject.Shared)
        {
            Shared(item);
            return;
        }
        item.Mark = Machine.Marks.Next();
        _objects.Add(item);
        Tag(ObjectTag.NewObject);
        Note(Numbered.Object, _objects.Count);
        _to.Byte(ObjectTypes.NumberOf(item));
        // Each class and module has its own shape.
        if (item is ClassObject or ModuleObject)
            Object(item.Class);
        else
            WriteShape(item.Shape);
        _mapping?.CheckLayout(item);
        // The reader must create the object before it knows the bases of a user-defined class.
        if (item is LibraryObject { Class.IsBuiltIn: false })
            Object(item.Class.Mro.First(type => type.IsBuiltIn));
    }

    private void Shared(HeapObject item)
    {
        int number = Machine.Program.NumberOf(item);
        if (number >= 0)
        {
            Tag(ObjectTag.ConstantObject);
            _to.Number(number);
        }
        else if (_libraryObjects.TryAdd(item, _libraryObjects.Count))
        {
            Tag(ObjectTag.LibraryObject);
            Note(Numbered.LibraryObject, _libraryObjects.Count - 1);
            _to.Text(LibraryNames.Of(Machine.Library).NameOf(item));
        }
        else
        {
            Tag(ObjectTag.KnownLibraryObject);
            Reference(Numbered.LibraryObject, _libraryObjects[item]);
        }
    }

    private void WriteShape(Shape shape)
    {
        if (_shapes.TryGetValue(shape, out int number))
        {
            Reference(Numbered.Shape, number);
            return;
        }
        Note(Numbered.Shape, _shapes.Count);
        Reference(Numbered.Shape, _shapes.Count);
        _shapes[shape] = _shapes.Count;
        Object(shape.Class);
        _to.Number(shape.IsOpen ? 0 : shape.Count + 1);
        if (shape.IsOpen)
            return;
        foreach (string name in shape.Names)
            String(name);
    }
}
