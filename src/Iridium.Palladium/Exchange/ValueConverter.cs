using System.Globalization;
using System.Numerics;
using System.Text.Json;
using Iridium.Palladium.Host;
using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Palladium.Library.Modules.Decimals;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>Lets <see cref="DataConverter{TValue}"/> read a program's values.</summary>
/// <remarks>
/// It has no bounds of its own, so it must see only values that <see cref="ValueWriter"/> has walked.
/// </remarks>
internal sealed class ValueConverter(JsonSerializerOptions options) : DataConverter<Value>(options)
{
    protected override Value PlainOf(Value value) => ValueWriter.PlainOf(value);

    protected override bool IsNone(Value value) => value.IsNone;

    protected override string TypeOf(Value value) => Classes.Of(value).Name;

    protected override string? TextOf(Value value) => value.String;

    protected override bool TryGetItems(Value value, string name, out ReadOnlySpan<Value> items)
    {
        // A set has no order for a tuple, and would drop the duplicates of any other collection.
        bool fits =
            value.Ref is SetObject
                ? !name.StartsWith("tuple", StringComparison.Ordinal)
                : !name.StartsWith("set", StringComparison.Ordinal);
        return ValueWriter.TryGetItems(value, out items) && fits;
    }

    protected override (string Name, Value Key, Value Item)[]? EntriesOf(Value value)
    {
        if (value.Ref is InstanceObject instance)
            return [.. ValueWriter.MembersOf(instance).Select(one => (one.Name, (Value)one.Name, one.Value))];
        if (value.Ref is not DictObject dict)
            return null;
        var entries = new (string, Value, Value)[dict.Count];
        int count = 0;
        foreach (int index in dict.Indexes)
            entries[count++] = (NameOf(PlainOf(dict.KeyAt(index))), dict.KeyAt(index), dict.ItemAt(index));
        return entries;
    }

    protected override Mismatch? FindInKey(Value key, Type type) =>
        key.IsNone ? Wrong(PythonTypes.Of(type), key) : Find(key, type, nullability: null);

    protected override Shape ShapeOfScalar(Type type, string name) =>
        name switch
        {
            "str" => Simple(name, value => value.String is not null),
            "bool" => Simple(name, value => value.IsBoolean),
            "int" => Simple(name, IsInteger),
            "bytes" => Simple(name, value => value.Ref is BytesObject),
            "date" => Simple(name, value => value.Ref is DateObject),
            "time" => Simple(name, value => value.Ref is TimeObject),
            "timedelta" => Simple(name, value => value.Ref is TimeDeltaObject),
            // A naive one would get the offset of whichever node runs the function.
            "datetime" when type == typeof(DateTimeOffset) => Simple("a datetime with a time zone", value =>
                value.Ref is DateTimeObject { Offset: not null }
            ),
            "datetime" => Simple(name, value => value.Ref is DateTimeObject),
            "float" => Number(name, value => value.IsFloat || IsInteger(value), value => FitsFloat(value, type)),
            "Decimal" => Number(
                name,
                value => value.Ref is DecimalObject || value.IsFloat || IsInteger(value),
                FitsDecimal
            ),
            "Any" => new Shape(name, (value, _) =>
                HasBytes(value)
                    ? new Mismatch("", "has bytes, which JSON lacks; decode them, or encode them as text")
                    : null
            ),
            _ => new Shape(name, (_, _) => null),
        };

    private static bool IsInteger(Value value) => value.IsInteger || value.Ref is BigIntegerObject;

    /// <summary>
    /// A float may be rounded to a narrower one, which is what that type means. An integer must be exact.
    /// </summary>
    private static bool FitsFloat(Value value, Type type)
    {
        BigInteger whole = value.IsFloat ? 0 : (value.Ref as BigIntegerObject)?.Number ?? value.Bits;
        double wide = value.IsFloat ? value.Float : (double)whole;
        double narrow =
            type == typeof(float) ? (float)wide
            : type == typeof(Half) ? (double)(Half)wide
            : wide;
        return value.IsFloat
            ? double.IsFinite(narrow) == double.IsFinite(wide)
            : double.IsFinite(narrow) && new BigInteger(narrow) == whole;
    }

    /// <summary>A float stands for its shortest digits, so 9.99 fits.</summary>
    private static bool FitsDecimal(Value value)
    {
        if (IsInteger(value) || value.Ref is DecimalObject { SmallDigits: >= 0, Exponent: >= -28 and <= 0 })
            return true;
        string text = value.Ref is DecimalObject number
            ? DecimalText.Of(Heap.Unlimited(), number)
            : value.Float.ToString(CultureInfo.InvariantCulture);
        return DecimalHolds(text);
    }

    private bool HasBytes(Value value)
    {
        value = PlainOf(value);
        foreach ((_, _, Value item) in EntriesOf(value) ?? [])
            if (HasBytes(item))
                return true;
        ValueWriter.TryGetItems(value, out ReadOnlySpan<Value> items);
        foreach (Value item in items)
            if (HasBytes(item))
                return true;
        return value.Ref is BytesObject;
    }

    private static string NameOf(Value key) =>
        key.Ref is HeapObject ? $"<{Classes.Of(key).Name}>" : key.String ?? key.ToString();
}
