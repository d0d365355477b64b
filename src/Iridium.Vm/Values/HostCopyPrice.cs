using System.Diagnostics.CodeAnalysis;

namespace Iridium.Vm.Values;

/// <summary>
/// Charges for the copy that the host makes of the arguments of a host function. Shared parts are copied each time they
/// occur.
/// </summary>
/// <remarks>
/// A walk ends at a value that is too deep, as the copy does. It must therefore not end in a part that the copy leaves
/// out, or all that follows would be free. A host either serializes the arguments whole, or converts their public
/// parts, so there is a walk for each.
/// </remarks>
internal sealed class HostCopyPrice(ValueMachine machine) : ObjectVisitor(machine)
{
    /// <summary>Pays for the host's fixed work on a call, even one without arguments.</summary>
    private const int CallFuel = 100;

    /// <summary>Pays for visiting a value, so that many small ones are not copied for free.</summary>
    private const int ValueFuel = 4;

    /// <summary>Deeper than any host copies: 64 levels, each of which can be the value of an enum's member.</summary>
    private const int MaxDepth = 140;

    /// <summary>The deepest level of a request at which a value is a whole argument.</summary>
    private const int ArgumentDepth = 4;

    private readonly Meter _meter = machine.Meter;
    private bool _isConversion;
    private bool _isTooDeep;
    private int _depth;

    public static void Charge(ValueMachine machine, Value request)
    {
        machine.Meter.Work(CallFuel);
        var price = new HostCopyPrice(machine);
        price.Charge(request);
        if (!price._isTooDeep)
            return;
        price._isConversion = true;
        price._isTooDeep = false;
        price.Charge(request);
    }

    private void Charge(Value value)
    {
        _isTooDeep |= _depth == MaxDepth;
        if (_isTooDeep)
            return;
        long bytes = value.Ref is string text ? 2L * text.Length : value.Object?.Size ?? 0;
        _meter.Work(
            ValueFuel
                + bytes
                    / (
                        value.Ref is BigIntegerObject ? 1
                        : value.Ref is LibraryObject ? 2
                        : 8
                    )
        );
        _depth++;
        switch (value.Ref)
        {
            case ListObject list:
                ChargeAll(list.Items);
                break;
            case TupleObject tuple:
                ChargeAll(tuple.Items);
                break;
            case InstanceObject instance:
                ChargeInstance(instance);
                break;
            case HashTable table:
                ChargeEntries(table);
                break;
            case LibraryObject item:
                ChargeFields(item);
                break;
        }
        // Arguments are converted in the order of the parameters, which need not be that of the keywords.
        _depth--;
        if (_depth <= ArgumentDepth && _isConversion)
            _isTooDeep = false;
    }

    private void ChargeAll(ReadOnlySpan<Value> items)
    {
        for (int index = 0; index < items.Length && !_isTooDeep; index++)
            Charge(items[index]);
    }

    private void ChargeEntries(HashTable table)
    {
        for (int index = table.Start; index < table.End && !_isTooDeep; index++)
        {
            if (!table.IsAt(index))
                continue;
            Charge(table.KeyAt(index));
            if (table is DictObject dict)
                Charge(dict.ItemAt(index));
        }
    }

    private void ChargeInstance(InstanceObject instance)
    {
        _meter.Work(instance.Class.Name.Length / 16);
        Value content = instance.GetAttribute("_value_");
        if (content.IsBound || instance.Payload.IsBound)
        {
            _meter.Work((instance.GetAttribute("_name_").String?.Length ?? 0) / 4);
            ChargeAll([instance.Payload, content]);
            // A key is converted by its payload alone.
            if (instance.Payload.IsBound && _isConversion)
                _isTooDeep = false;
        }
        else if (instance.Attributes is { } attributes)
        {
            _meter.Work(attributes.Size / 8);
            for (int index = attributes.Start; index < attributes.End && !_isTooDeep; index++)
                if (attributes.IsAt(index) && attributes.KeyAt(index).String is { } name)
                    ChargeAttribute(name, attributes.ItemAt(index));
        }
        else
        {
            string[] names = instance.Shape.Names;
            for (int slot = 0; slot < names.Length && !_isTooDeep; slot++)
                ChargeAttribute(names[slot], instance.SlotAt(slot));
        }
        // A fraction or a UUID is converted to a string, without its other attributes.
        if (_isConversion && (instance.GetAttribute("_numerator").IsBound || instance.GetAttribute("int").IsBound))
            _isTooDeep = false;
    }

    private void ChargeAttribute(string name, Value value)
    {
        _meter.Work(name.Length / 16);
        // A conversion skips private attributes, except for writing the digits of a fraction.
        bool isLargeTerm = name is "_numerator" or "_denominator" && value.Ref is BigIntegerObject;
        if (!_isConversion || name is not ['_', ..] || isLargeTerm)
            Charge(value);
    }

    private void ChargeFields(LibraryObject item)
    {
        _meter.Loop(item.Class.Mro.Length);
        if (Machine.Library.IsData(item.Class.Layout))
            item.VisitFields(this);
        // A conversion leaves out the fields of most library objects.
        if (_isConversion)
            _isTooDeep = false;
    }

    public override void Visit(ref Value field)
    {
        if (field.IsBound)
            Charge(field);
    }

    public override void Visit([NotNullIfNotNull(nameof(field))] ref string? field) =>
        _meter.Work((field?.Length ?? 0) / 4);

    public override void Visit([NotNullIfNotNull(nameof(field))] ref byte[]? field) =>
        _meter.Work((field?.Length ?? 0) / 8);

    public override void Visit([NotNullIfNotNull(nameof(field))] ref Value[]? field) => ChargeAll(field);

    public override void Visit(ref Value[] field, int used) => ChargeAll(field.AsSpan(0, used));
}
