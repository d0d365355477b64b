using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Serializes plain data: the arguments and results of calls between programs on any node. Shared objects are written
/// once per occurrence, and cycles are rejected.
/// </summary>
/// <param name="serialized">The objects whose bytes are a value that has been serialized before.</param>
internal sealed class DataWriter(int maxBytes, IReadOnlySet<object>? serialized) : IFieldVisitor
{
    /// <summary>Protects the thread's stack from deep data, and is how a cycle is detected.</summary>
    private const int MaxDepth = 64;

    private readonly ByteWriter _to = new(capacity: 32);
    private int _depth;

    /// <summary>
    /// Times in one zone must still share it on arrival, because they are then compared and subtracted by local time.
    /// </summary>
    private Dictionary<object, int>? _zoneNumbers;

    /// <summary>
    /// Deleted entries and attributes that were passed over. They write nothing, but take time, so they count as
    /// length.
    /// </summary>
    private long _skipped;

    public bool IsReading => false;

    /// <param name="value">
    /// Plain data, such as numbers, strings, lists, dicts, dates and instances of user-defined classes.
    /// </param>
    /// <param name="serialized">The bytes objects in it that stand for the values which they encode.</param>
    /// <exception cref="ProgramError">
    /// TypeError if the value is not plain data, or ValueError if it is too large.
    /// </exception>
    public static byte[] ToBytes(Value value, int maxBytes = int.MaxValue, IReadOnlySet<object>? serialized = null)
    {
        var writer = new DataWriter(maxBytes, serialized);
        writer.Visit(ref value);
        writer.CheckLength();
        return writer._to.ToBytes();
    }

    /// <returns>Null if <see cref="ToBytes"/> would reject the value.</returns>
    public static byte[]? TryToBytes(Value value, int maxBytes = int.MaxValue)
    {
        try
        {
            return ToBytes(value, maxBytes);
        }
        catch (ProgramError)
        {
            return null;
        }
    }

    /// <summary>Returns why a value was rejected, without the name of the exception's type.</summary>
    public static string ReasonOf(ProgramError rejected) =>
        rejected.Raised.Arguments.Items is [{ String: { } reason }] ? reason : rejected.Message;

    public int ValidateLength(int length, int used) => length;

    public void Visit(ref Value field) => WriteNested(field);

    private void WriteNested(Value field)
    {
        if (_depth == MaxDepth)
            throw ProgramErrors.Value($"data is more than {MaxDepth} objects deep, or contains itself");
        CheckLength(field.String?.Length ?? 0);
        _depth++;
        Write(field);
        _depth--;
    }

    /// <param name="more">The least number of bytes that will be written next.</param>
    private void CheckLength(long more = 0)
    {
        if (_to.Length + more + _skipped / 16 > maxBytes)
            throw ProgramErrors.Value($"data is larger than {maxBytes} bytes");
    }

    private void Write(Value value)
    {
        switch (value.Ref)
        {
            case null:
                Tag(DataTag.Unbound);
                break;
            case string text:
                Tag(DataTag.String);
                _to.Text(text);
                break;
            case BigIntegerObject big:
                Tag(DataTag.BigInteger);
                _to.Bytes(big.Number.ToByteArray());
                break;
            case ComplexObject complex:
                Tag(DataTag.Complex);
                Complex number = complex.Number;
                _to.Float(number.Real);
                _to.Float(number.Imaginary);
                break;
            case BytesObject part when serialized?.Contains(part) == true:
                _to.Raw(part.Bytes);
                break;
            case BytesObject bytes:
                Tag(DataTag.Bytes);
                _to.Bytes(bytes.Bytes);
                break;
            case ByteArrayObject bytes:
                Tag(DataTag.ByteArray);
                _to.Bytes(bytes.Bytes);
                break;
            case ListObject list:
                WriteItems(DataTag.List, list.Items);
                break;
            case TupleObject tuple:
                WriteItems(DataTag.Tuple, tuple.Items);
                break;
            case SetObject set:
                WriteTable(set.IsFrozen ? DataTag.FrozenSet : DataTag.Set, set);
                break;
            case DictObject dict:
                WriteTable(dict.Class == Classes.Record ? DataTag.Record : DataTag.Dict, dict);
                break;
            case ProgramZone zone:
                WriteZone(zone);
                break;
            case LibraryObject item
                when DataTypes.NameOf(item.Class.IsBuiltIn ? item.Class : item.Class.Layout) is { } name:
                WriteLibraryObject(item, name);
                break;
            case InstanceObject instance:
                WriteInstance(instance);
                break;
            case HeapObject item:
                throw ProgramErrors.Type(
                    $"'{item.Class.Name}' objects are not plain data; send numbers, strings, lists, dicts or "
                        + $"dataclasses"
                );
            default:
                WriteNumber(value);
                break;
        }
    }

    private void WriteNumber(Value value)
    {
        if (value.IsInteger)
        {
            Tag(DataTag.Integer);
            _to.Signed(value.Bits);
        }
        else if (value.IsFloat)
        {
            Tag(DataTag.Float);
            _to.Float(value.Float);
        }
        else
            Tag(
                value.IsNone ? DataTag.None
                : value.Bits != 0 ? DataTag.True
                : DataTag.False
            );
    }

    private void WriteItems(DataTag tag, ReadOnlySpan<Value> items)
    {
        Tag(tag);
        _to.Number(items.Length);
        foreach (Value item in items)
            WriteNested(item);
    }

    private void WriteTable(DataTag tag, HashTable table)
    {
        Tag(tag);
        _to.Number(table.Count);
        _skipped += table.End - table.Count;
        foreach (int index in table.Indexes)
        {
            WriteNested(table.KeyAt(index));
            if (table is DictObject dict)
                Visit(ref dict.ItemAt(index));
        }
    }

    /// <summary>
    /// Writes an instance of a subclass as its base value, unless it is a member of an enum that the receiver might
    /// define too.
    /// </summary>
    private void WriteLibraryObject(LibraryObject item, string typeName)
    {
        string? member = item.Attributes?.Get("_value_").IsBound == true ? item.Attributes.Get("_name_").String : null;
        if (member is { Length: <= MemberObject.MaxNameLength })
            StartMember(item.Class, member);
        Tag(DataTag.Library);
        _to.Text(typeName);
        item.VisitFields(this);
    }

    private void WriteZone(ProgramZone zone)
    {
        Tag(DataTag.Zone);
        _zoneNumbers ??= new Dictionary<object, int>(ReferenceEqualityComparer.Instance);
        bool isNew = _zoneNumbers.TryAdd(zone.Visible.Ref!, _zoneNumbers.Count);
        _to.Number(_zoneNumbers[zone.Visible.Ref!]);
        if (isNew)
            Write(ZoneData.OwnerOf(zone));
        WriteItems(DataTag.List, ZoneData.ResultsOf(zone));
    }

    private void StartMember(ClassObject type, string name)
    {
        Tag(DataTag.Member);
        _to.Text(type.Name);
        _to.Text(name);
    }

    /// <summary>Writes an instance with its class name, because the receiver might define the same class.</summary>
    private void WriteInstance(InstanceObject instance)
    {
        Value content = instance.GetAttribute("_value_");
        if (content.IsBound && instance.GetAttribute("_name_").String is { } member)
        {
            StartMember(instance.Class, member);
            WriteNested(content);
        }
        else if (instance.Payload.IsBound)
            Write(instance.Payload);
        else if (content.IsBound)
            WriteNested(content);
        else
            WriteAttributes(instance);
    }

    private void WriteAttributes(InstanceObject instance)
    {
        Tag(DataTag.Instance);
        _to.Text(PublicForm.NameOf(instance.Class));
        (string Name, Value Value)[] members = [.. instance.ListAttributes()];
        _to.Number(members.Length);
        _skipped += 16L * Math.Max(0, (instance.Attributes?.End ?? 0) - members.Length);
        foreach ((string name, Value value) in members)
        {
            _to.Text(name);
            WriteNested(value);
        }
    }

    private void Tag(DataTag tag) => _to.Byte((byte)tag);

    public void Visit(ref long field) => _to.Signed(field);

    public void Visit(ref int field) => _to.Signed(field);

    public void Visit(ref double field) => _to.Float(field);

    public void Visit(ref bool field) => _to.Byte(field ? (byte)1 : (byte)0);

    public void Visit([NotNullIfNotNull(nameof(field))] ref string? field) => WriteNested(new Value(field, 0));

    public void Visit([NotNullIfNotNull(nameof(field))] ref byte[]? field)
    {
        _to.Byte(field is null ? (byte)0 : (byte)1);
        if (field is not null)
            _to.Bytes(field);
    }

    public void Visit([NotNullIfNotNull(nameof(field))] ref Value[]? field) => Visit(ref field!, field?.Length ?? 0);

    public void Visit(ref Value[] field, int used)
    {
        _to.Number(field is null ? 0 : field.Length + 1);
        for (int index = 0; index < used; index++)
            Visit(ref field![index]);
    }
}
