using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>Deserializes the output of <see cref="DataWriter"/> into values.</summary>
internal sealed class DataReader(
    Heap heap,
    ReadOnlyMemory<byte> data,
    Func<string, ClassObject?>? find = null,
    ProgramCode? image = null
) : IFieldVisitor
{
    /// <summary>
    /// Two bytes of data can stand for an object of a hundred, and colliding keys take quadratic time.
    /// </summary>
    private const long MaxHostBytes = 96 << 20,
        MaxHostWork = 10_000_000;

    /// <summary>A class that is not in the main module is looked for in every other.</summary>
    private const int FreeClasses = 8,
        ClassFuel = 256;

    private readonly ByteReader _from = new(data);
    private Dictionary<string, ClassObject?>? _classes;
    private ListObject? _zoneOwners;

    /// <summary>Whether instances are read in their <see cref="PublicForm"/>.</summary>
    private bool _isPublic;

    /// <summary>Whether the keys of all dicts become attributes too.</summary>
    private bool _hasOnlyRecords;

    /// <summary>The error for the first value that has no public form.</summary>
    private InvalidCastException? _rejection;

    public bool IsReading => true;

    public Meter Meter => heap.Meter;

    /// <param name="heap">The receiving program's heap.</param>
    /// <param name="bytes">The serialized data, possibly from another node.</param>
    /// <param name="find">
    /// Looks up a class in the receiving program by name. If there is none, the object arrives as a dict whose items
    /// are also attributes.
    /// </param>
    /// <param name="image">The receiving program's image.</param>
    /// <exception cref="InvalidDataException">The data is corrupt.</exception>
    public static Value ToValue(
        Heap heap,
        ReadOnlyMemory<byte> bytes,
        Func<string, ClassObject?>? find = null,
        ProgramCode? image = null
    ) => new DataReader(heap, bytes, find, image).ReadAll();

    /// <summary>Deserializes data so that the keys of its dicts are also attributes, as they are in JSON.</summary>
    /// <exception cref="InvalidDataException">The data is corrupt.</exception>
    public static Value ToRecords(Heap heap, ReadOnlyMemory<byte> bytes) =>
        new DataReader(heap, bytes) { _hasOnlyRecords = true }.ReadAll();

    private Value ReadAll()
    {
        try
        {
            return Read();
        }
        catch (Exception wrong)
            when (wrong
                    is ImageException
                        or InvalidCastException
                        or OverflowException
                        or ArgumentException
                        or ProgramError { Raised.IsMemoryLimit: false }
            )
        {
            throw new InvalidDataException($"The call data is corrupt: {wrong.Message}", wrong);
        }
    }

    /// <summary>Deserializes a program's data for the host, which no program pays for.</summary>
    /// <param name="isPublic">
    /// Whether instances are read in their <see cref="PublicForm"/>, for a caller or a host function.
    /// </param>
    /// <exception cref="InvalidDataException">The data is corrupt.</exception>
    /// <exception cref="InvalidCastException">
    /// The values would take too much memory or time, or have no public form.
    /// </exception>
    public static Value ToHostValue(ReadOnlyMemory<byte> bytes, bool isPublic = false)
    {
        var heap = new Heap(new Meter(MaxHostBytes + 2L * bytes.Length, MaxHostWork + bytes.Length / 8));
        try
        {
            var reader = new DataReader(heap, bytes) { _isPublic = isPublic };
            Value value = reader.ReadAll();
            return reader._rejection is null ? value : throw reader._rejection;
        }
        catch (Exception exceeded) when (Meter.FaultOf(exceeded) is not null)
        {
            throw new InvalidCastException(
                $"The data has too many values to be copied: the limits are {heap.Meter.Limit:N0} bytes and "
                    + $"{heap.Meter.MaxWork:N0} fuel.",
                exceeded
            );
        }
    }

    /// <summary>
    /// Returns the arguments of a call, each still serialized. Decoding one outside its program would lose its classes.
    /// </summary>
    /// <returns>The name of a positional argument is null.</returns>
    public static List<(string? Name, byte[] Data)> SplitArguments(byte[] bytes)
    {
        var reader = new DataReader(HostHeap.Create(), bytes);
        List<(string?, byte[])> arguments = [];
        ReadCount();
        foreach (bool areNamed in (bool[])[false, true])
        {
            for (int left = ReadCount(); left > 0; left--)
            {
                string? name = areNamed ? reader.Read().String : null;
                int start = reader._from.Position;
                reader.Read();
                arguments.Add((name, bytes[start..reader._from.Position]));
            }
        }
        return arguments;

        int ReadCount() => (DataTag)reader._from.Byte() is DataTag.Tuple or DataTag.Dict ? reader._from.Count() : 0;
    }

    private ClassObject? FindClass(string name)
    {
        _classes ??= [];
        if (_classes.TryGetValue(name, out ClassObject? known))
            return known;
        if (_classes.Count >= FreeClasses)
            Meter.Work(ClassFuel);
        return _classes[name] = find?.Invoke(name);
    }

    private Value Read()
    {
        // The bytes may come from another node, and nothing survives a stack overflow.
        using Meter.NestingScope scope = Meter.Nest(1);
        Meter.Work(1);
        var tag = (DataTag)_from.Byte();
        switch (tag)
        {
            case DataTag.Unbound:
                return default;
            case DataTag.None:
                return Value.None;
            case DataTag.False:
                return false;
            case DataTag.True:
                return true;
            case DataTag.Integer:
                return _from.Signed();
            case DataTag.BigInteger:
                return Value.Of(new BigInteger(Meter.Copy(_from.Bytes())));
            case DataTag.Float:
                return _from.Float();
            case DataTag.Complex:
                return Meter.TakeObject(new ComplexObject(new Complex(_from.Float(), _from.Float())));
            case DataTag.String:
                return ReadString();
            case DataTag.Bytes:
                byte[] bytes = _from.Bytes().ToArray();
                Meter.Take(32 + bytes.Length);
                return new BytesObject(bytes);
            case DataTag.ByteArray:
                return new ByteArrayObject(Meter, _from.Bytes());
            case DataTag.List:
                int count = _from.Count();
                var list = new ListObject(Meter, count);
                for (; count > 0; count--)
                    list.Add(heap, Read());
                return list;
            case DataTag.Tuple:
                return ReadTuple();
            case DataTag.Dict or DataTag.Record:
                return ReadDict(tag == DataTag.Record || _hasOnlyRecords ? Classes.Record : Classes.Dict);
            case DataTag.Set or DataTag.FrozenSet:
                return ReadSet(tag == DataTag.FrozenSet);
            case DataTag.Library:
                return ReadLibraryObject();
            case DataTag.Instance:
                return ReadInstance();
            case DataTag.Zone:
                return ReadZone() is { } zone ? Meter.TakeObject(zone) : default(Value);
            case DataTag.Member:
                ClassObject? type = FindClass(_from.Text());
                string name = _from.Text();
                Value value = Read();
                // The sender chooses the name, and must not get at the other attributes of the class.
                return type?.Attributes?.Get(name) is { IsBound: true } member && Classes.Of(member) == type
                    ? member
                    : value;
            default:
                throw _from.Invalid($"a value of unknown kind {(byte)tag}");
        }
    }

    private TupleObject ReadTuple()
    {
        int count = _from.Count();
        Meter.Take(TupleObject.BytesFor(count));
        var items = new Value[count];
        foreach (ref Value item in items.AsSpan())
            item = Read();
        return new TupleObject(items);
    }

    private DictObject ReadDict(ClassObject type)
    {
        var dict = new DictObject(heap, type);
        int count = _from.Count();
        for (int index = 0; index < count; index++)
            if (!dict.TrySet(heap, Read(), Read()))
                throw _from.Invalid("a key that is not plain, hashable data");
        if (_isPublic && dict.Count < count)
            _rejection ??= PublicForm.EqualKeys();
        return dict;
    }

    private SetObject ReadSet(bool isFrozen)
    {
        var set = new SetObject(heap, isFrozen);
        for (int count = _from.Count(); count > 0; count--)
            if (!set.TryAdd(heap, Read()))
                throw _from.Invalid("a key that is not plain, hashable data");
        return set;
    }

    private LibraryObject ReadLibraryObject()
    {
        string name = _from.Text();
        LibraryObject item = DataTypes.Find(name)?.Create!()
            ?? throw _from.Invalid($"a {name}, which this library does not have");
        long emptyBytes = item.Bytes;
        Meter.Take(emptyBytes);
        item.VisitFields(this);
        if (item.Bytes > emptyBytes)
            Meter.Take(item.Bytes - emptyBytes);
        return item;
    }

    private ZoneObject? ReadZone()
    {
        _zoneOwners ??= new ListObject(Meter);
        int number = _from.Number(_zoneOwners.Count, "the number of a zone");
        if (number == _zoneOwners.Count)
            _zoneOwners.Add(heap, ReadHidden());
        Meter.Loop(Classes.Of(_zoneOwners[number]).Mro.Length);
        return ZoneData.Rebuild(
            _zoneOwners[number],
            Read().Ref as ListObject ?? throw _from.Invalid("a zone without results")
        );
    }

    /// <summary>Reads a value that the host will not see, and that therefore needs no public form.</summary>
    private Value ReadHidden()
    {
        bool wasPublic = _isPublic;
        _isPublic = false;
        Value value = Read();
        _isPublic = wasPublic;
        return value;
    }

    private Value ReadInstance()
    {
        string name = _from.Text();
        ClassObject? type = FindClass(name);
        int count = _from.Count();
        Meter.Loop(type?.Mro.Length ?? 0);
        // The sender chooses the name, which here may stand for a type whose objects have another representation, such
        // as list.
        bool hasPlainLayout = type?.Layout == Classes.Object || type?.Layout == ZoneObject.BaseType;
        if (type is not { IsBuiltIn: false } || !hasPlainLayout)
            return ReadRecord(name, count);
        Meter.Take(InstanceObject.BytesFor(type));
        var instance = new InstanceObject(type);
        for (; count > 0; count--)
        {
            string attribute = ReadString();
            // Names in shapes are not metered, so only the image's own strings may be stored there.
            string? own = image?.FindString(attribute);
            if (own is null)
                instance.ToDictionary(heap);
            instance.SetAttribute(heap, own ?? attribute, Read());
        }
        return instance;
    }

    private Value ReadRecord(string className, int count)
    {
        var record = new DictObject(heap, Classes.Record);
        DictObject? hidden = null;
        for (; count > 0; count--)
        {
            string name = ReadString();
            if (!_isPublic || PublicForm.IsPublic(name))
                record.Set(heap, name, Read());
            else
                (hidden ??= new DictObject(heap)).Set(heap, name, ReadHidden());
        }
        if (className == "UUID" && PublicForm.UuidText(record.Get("int")) is { } uuid)
            return uuid;
        if (hidden is null)
            return record;
        if (PublicForm.FractionText(className, hidden.Get) is { } fraction)
        {
            Meter.Work((long)fraction.Length * fraction.Length / 256);
            return fraction;
        }
        if (record.Count > 0)
            return record;
        _rejection ??= PublicForm.Opaque(className);
        return Value.None;
    }

    // Do not intern it: a program chooses it, and it would never be freed.
    private string ReadString()
    {
        string text = _from.Text();
        Meter.Take(32 + 2L * text.Length);
        return text;
    }

    public int ValidateLength(int length, int used) =>
        length >= used && used >= 0 && length <= 64 + 4L * used
            ? length
            : throw _from.Invalid($"a length of {length} for {used} items");

    public void Visit(ref Value field) => field = Read();

    public void Visit(ref long field) => field = _from.Signed();

    public void Visit(ref int field) => field = checked((int)_from.Signed());

    public void Visit(ref double field) => field = _from.Float();

    public void Visit(ref bool field) => field = _from.Byte() != 0;

    public void Visit([NotNullIfNotNull(nameof(field))] ref string? field) => field = (string?)Read().Ref;

    public void Visit([NotNullIfNotNull(nameof(field))] ref byte[]? field) =>
        field = _from.Byte() == 0 ? null : _from.Bytes().ToArray();

    public void Visit([NotNullIfNotNull(nameof(field))] ref Value[]? field)
    {
        int count = _from.Count() - 1;
        field = count < 0 ? null : Meter.Scratch<Value>(count);
        foreach (ref Value item in field.AsSpan())
            item = Read();
    }

    public void Visit(ref Value[] field, int used)
    {
        field = new Value[ValidateLength(_from.Number(int.MaxValue, "a length") - 1, used)];
        foreach (ref Value item in field.AsSpan(0, used))
            item = Read();
    }
}
