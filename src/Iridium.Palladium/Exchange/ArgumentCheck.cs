using System.Collections.Concurrent;
using System.Globalization;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Host;
using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Palladium.Library.Modules.Decimals;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Finds what the serializer would change in an argument of a host function. It reads bytes as a Base64 string, drops a
/// field that a record lacks, and gives a missing one 0.
/// </summary>
/// <remarks>
/// It has no bounds of its own, so it must see only values that <see cref="ValueWriter"/> has walked.
/// </remarks>
/// <param name="followsSchema">
/// Whether the program knows the type by its JSON schema. It may then pass what it gets in results, such as a string
/// for a date and a list for a set.
/// </param>
internal sealed class ArgumentCheck(JsonSerializerOptions options, bool followsSchema)
{
    private readonly ConcurrentDictionary<Type, Shape> _shapes = new();

    /// <param name="Path">The place inside the argument, such as <c>.lines[0]</c>.</param>
    /// <param name="Problem">Such as "must be str, not bytes".</param>
    public sealed record Mismatch(string Path, string Problem);

    /// <param name="Name">The type in Python, such as <c>list[int]</c>.</param>
    /// <param name="Check">Gets a value that is not None, and the nullability of the type's elements.</param>
    public sealed record Shape(string Name, Func<Value, NullabilityInfo?, Mismatch?> Check);

    /// <param name="IsChecked">
    /// False for a computed property, which a record from the host has when it is passed back.
    /// </param>
    /// <param name="IsDropped">Whether the record stores it, but the serializer cannot set it.</param>
    public sealed record Field(
        int Index,
        string Name,
        Type Type,
        NullabilityInfo? Nullability,
        bool IsRequired,
        bool IsChecked,
        bool IsDropped
    )
    {
        /// <summary>It is found at its first use, because a record can contain its own type.</summary>
        public Shape? Shape { get; set; }
    }

    /// <returns>Null if .NET gets exactly that value.</returns>
    public Mismatch? Find(Value value, Type type, NullabilityInfo? nullability) =>
        Find(value, ShapeOf(type), type, nullability);

    private static Mismatch? Find(Value value, Shape shape, Type type, NullabilityInfo? nullability)
    {
        value = ValueWriter.PlainOf(value);
        if (!value.IsNone)
            return shape.Check(value, nullability);
        return HostParameter.AllowsNone(type, nullability) ? null : Wrong(shape.Name, value);
    }

    private static Mismatch Wrong(string expected, Value value) =>
        new("", $"must be {expected}, not {(value.IsNone ? "None" : Excerpt.Of(Classes.Of(value).Name))}");

    private Shape ShapeOf(Type type) => _shapes.GetOrAdd(type, static (type, self) => self.NewShape(type), this);

    private Shape NewShape(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        JsonTypeInfo info = options.GetTypeInfo(type);
        string name = PythonTypes.Of(type);
        Assembly converter = info.Converter.GetType().Assembly;
        bool isOfIridium = converter == GetType().Assembly || converter == typeof(TupleConverter).Assembly;
        bool isOfApplication = converter != typeof(JsonSerializer).Assembly && !isOfIridium;
        if (!isOfApplication && (name == "Any" || type.IsAssignableTo(typeof(JsonNode))))
            return new Shape(name, (value, _) =>
                HasBytes(value)
                    ? new Mismatch("", "has bytes, which JSON lacks; decode them, or encode them as text")
                    : null
            );
        // The application's own converter, or its discriminator, decides what such a type is made from.
        if (isOfApplication || info.PolymorphismOptions is not null)
            return new Shape(name, (_, _) => null);
        if (type.IsEnum)
            return ShapeOfEnum(type);
        if (info.Kind == JsonTypeInfoKind.Object)
        {
            Dictionary<string, Field> fields = FieldsOf(info);
            Field[] inOrder = [.. fields.Values.Distinct()];
            return new Shape(name, (value, _) => FindInRecord(value, info, fields, inOrder));
        }
        if (info.Kind == JsonTypeInfoKind.Dictionary)
            return new Shape(name, (value, nullability) => FindInDict(value, name, info, nullability));
        if (info.Kind == JsonTypeInfoKind.Enumerable || type.IsAssignableTo(typeof(ITuple)))
            return new Shape(name, (value, nullability) => FindInItems(value, name, info, nullability));
        Shape scalar = ShapeOfScalar(type, name);
        return followsSchema && name is "bytes" or "date" or "time" or "timedelta" or "datetime"
            ? new Shape(scalar.Name, (value, _) => value.String is null ? scalar.Check(value, null) : null)
            : scalar;
    }

    private static Shape ShapeOfScalar(Type type, string name) =>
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
            _ => new Shape(name, (_, _) => null),
        };

    private static Shape Simple(string name, Func<Value, bool> accepts) =>
        new(name, (value, _) => accepts(value) ? null : Wrong(name, value));

    private static Shape Number(string name, Func<Value, bool> accepts, Func<Value, bool> fits) =>
        new(name, (value, _) => !accepts(value) ? Wrong(name, value)
            : fits(value) ? null
            : new Mismatch("", $"is too large or has too many digits for the host's {name}"));

    /// <summary>
    /// A member's number changes when the application reorders the enum, so only its name is accepted.
    /// </summary>
    private Shape ShapeOfEnum(Type type)
    {
        JsonElement[] members =
        [
            .. Enum.GetValues(type).Cast<object>().Select(one => JsonSerializer.SerializeToElement(one, type, options)),
        ];
        if (members is not [{ ValueKind: JsonValueKind.String }, ..])
            return Simple("int", IsInteger);
        // The serializer combines "Low, High" for any enum, which gives a third member or none.
        bool isFlags = type.IsDefined(typeof(FlagsAttribute));
        return Simple($"the name of a {type.Name}", value =>
            value.String is { } text
            && !long.TryParse(text, CultureInfo.InvariantCulture, out _)
            && (isFlags || !text.Contains(',') || members.Any(member => member.ToString() == text))
        );
    }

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

    /// <summary>A float stands for its shortest digits, so 9.99 fits. Parsing rounds what does not.</summary>
    private static bool FitsDecimal(Value value)
    {
        if (IsInteger(value) || value.Ref is DecimalObject { SmallDigits: >= 0, Exponent: >= -28 and <= 0 })
            return true;
        string text = value.Ref is DecimalObject number
            ? DecimalText.Of(Heap.Unlimited(), number)
            : value.Float.ToString(CultureInfo.InvariantCulture);
        return decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal parsed)
            && DigitsOf(parsed.ToString(CultureInfo.InvariantCulture)) == DigitsOf(text);

        static string DigitsOf(string number) => number.Split('E')[0].Replace(".", "").Trim('-', '0');
    }

    private Mismatch? FindInItems(Value value, string name, JsonTypeInfo info, NullabilityInfo? nullability)
    {
        // A set would drop the duplicates of any other collection.
        if (value.Ref is not SetObject && name is ['s', 'e', 't', ..] && !followsSchema)
            return Wrong(name, value);
        if (
            !ValueWriter.TryGetItems(value, out ReadOnlySpan<Value> items)
            || value.Ref is SetObject && info.ElementType is null
        )
            return Wrong(name, value);
        Type[] ofTuple = info.ElementType is null ? info.Type.GenericTypeArguments : [];
        if (info.ElementType is null && items.Length != ofTuple.Length)
            return new Mismatch("", $"must have {ofTuple.Length} items, not {items.Length}");
        NullabilityInfo? ofItems = ElementOf(nullability, info);
        Shape? shape = info.ElementType is null ? null : ShapeOf(info.ElementType);
        for (int index = 0; index < items.Length; index++)
        {
            Mismatch? inner = shape is not null
                ? Find(items[index], shape, info.ElementType!, ofItems)
                : Find(items[index], ofTuple[index], nullability?.GenericTypeArguments.ElementAtOrDefault(index));
            if (inner is not null)
                return inner with { Path = $"[{index}]{inner.Path}" };
        }
        return null;
    }

    private Mismatch? FindInDict(Value value, string name, JsonTypeInfo info, NullabilityInfo? nullability)
    {
        if (EntriesOf(value) is not { } entries)
            return Wrong(name, value);
        NullabilityInfo? ofItems = ElementOf(nullability, info);
        foreach (int index in entries.Indexes)
        {
            (Value key, Value item) = (entries.KeyAt(index), entries.ItemAt(index));
            Type keyType =
                followsSchema && key.String is not null && !info.KeyType!.IsEnum ? typeof(string) : info.KeyType!;
            if ((key.IsNone ? Wrong(PythonTypes.Of(keyType), key) : Find(key, keyType, null)) is { } ofKey)
                return new Mismatch("", $"has a key that {ofKey.Problem}");
            if (Find(item, info.ElementType!, ofItems) is { } inner)
                return inner with { Path = $".{NameOf(key)}{inner.Path}" };
        }
        return null;
    }

    private Mismatch? FindInRecord(Value value, JsonTypeInfo info, Dictionary<string, Field> fields, Field[] inOrder)
    {
        if (EntriesOf(value) is not { } entries)
            return Wrong("dict", value);
        Span<bool> isGiven = fields.Count <= 64 ? stackalloc bool[64] : new bool[fields.Count];
        foreach (int index in entries.Indexes)
        {
            (Value key, Value item) = (entries.KeyAt(index), entries.ItemAt(index));
            // Most records have their fields in the declared order, and a lookup that ignores case is slow.
            Field? field = index < inOrder.Length && inOrder[index].Name == key.String ? inOrder[index] : null;
            if (field is null && !fields.TryGetValue(ValueWriter.PlainOf(key).String ?? "", out field))
            {
                if (info.Properties.Any(property => property.IsExtensionData))
                    continue;
                return new Mismatch("", $"has the field '{NameOf(key)}', which the host's {info.Type.Name} lacks");
            }
            if (isGiven[field.Index])
                return new Mismatch("", $"has the field '{field.Name}' in two spellings");
            isGiven[field.Index] = true;
            if (field.IsDropped)
                return new Mismatch(
                    "",
                    $"has the field '{field.Name}', which the host's {info.Type.Name} cannot set; leave it out, or "
                        + "give it a public setter"
                );
            if (
                field.IsChecked
                && Find(item, field.Shape ??= ShapeOf(field.Type), field.Type, field.Nullability) is { } inner
            )
                return inner with { Path = $".{field.Name}{inner.Path}" };
        }
        foreach (Field field in inOrder)
            if (field.IsRequired && !isGiven[field.Index])
                return new Mismatch("", $"lacks the field '{field.Name}', which the host's {info.Type.Name} requires");
        return null;
    }

    /// <summary>Returns the fields of a record by their current and former names.</summary>
    public Dictionary<string, Field> FieldsOf(JsonTypeInfo info)
    {
        var fields = new Dictionary<string, Field>(
            options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal
        );
        var context = new NullabilityInfoContext();
        foreach (JsonPropertyInfo property in info.Properties)
        {
            if (property.IsExtensionData || property is { Get: null, Set: null })
                continue;
            ParameterInfo? parameter = RecordFields.ParameterOf(property);
            NullabilityInfo? nullability = (parameter ?? property.AttributeProvider) switch
            {
                ParameterInfo one => context.Create(one),
                PropertyInfo one => context.Create(one),
                FieldInfo one => context.Create(one),
                _ => null,
            };
            bool isSet =
                RecordFields.SetterOf(property) is not null
                || property.AssociatedParameter is not null
                || IsPopulated(property, info);
            fields[property.Name] = new Field(
                fields.Count,
                property.Name,
                property.PropertyType,
                nullability,
                IsRequired: property.IsRequired || parameter is { HasDefaultValue: false },
                IsChecked: isSet && property.CustomConverter is null,
                IsDropped: !isSet && parameter is not null
            );
        }
        foreach (Field field in fields.Values.ToArray())
        foreach (string former in RecordFields.FormerNamesOf(info.Properties.First(one => one.Name == field.Name)))
            if (!fields.TryAdd(former, field) && fields[former] != field)
                throw new ArgumentException(
                    $"Two fields of {info.Type.Name} have the name or the former name '{former}'. Rename the new one."
                );
        return fields;
    }

    private bool IsPopulated(JsonPropertyInfo property, JsonTypeInfo owner) =>
        (
            property.ObjectCreationHandling
            ?? owner.PreferredPropertyObjectCreationHandling
            ?? options.PreferredObjectCreationHandling
        ) == JsonObjectCreationHandling.Populate
        && !property.PropertyType.IsValueType
        && options.GetTypeInfo(property.PropertyType).CreateObject is not null;

    private static bool HasBytes(Value value)
    {
        value = ValueWriter.PlainOf(value);
        DictObject? entries = EntriesOf(value);
        for (int index = 0; index < entries?.End; index++)
            if (entries.IsAt(index) && HasBytes(entries.ItemAt(index)))
                return true;
        ValueWriter.TryGetItems(value, out ReadOnlySpan<Value> items);
        foreach (Value item in items)
            if (HasBytes(item))
                return true;
        return value.Ref is BytesObject;
    }

    private static NullabilityInfo? ElementOf(NullabilityInfo? collection, JsonTypeInfo info) =>
        collection?.ElementType
        ?? (collection?.GenericTypeArguments is [.., var last] && last.Type == info.ElementType ? last : null);

    private static DictObject? EntriesOf(Value value)
    {
        if (value.Ref is not InstanceObject instance)
            return value.Ref as DictObject;
        var heap = Heap.Unlimited();
        var members = new DictObject(heap);
        foreach ((string name, Value member) in ValueWriter.MembersOf(instance))
            members.Set(heap, name, member);
        return members;
    }

    private static string NameOf(Value key) =>
        key.Ref is HeapObject ? $"<{Classes.Of(key).Name}>" : Excerpt.Of(key.String ?? key.ToString());
}
