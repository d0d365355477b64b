using System.Collections.Concurrent;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Host;

namespace Iridium.Palladium.Exchange;

/// <summary>Why data cannot be converted exactly.</summary>
/// <param name="Path">The place inside the data, such as <c>.lines[0]</c>.</param>
/// <param name="Problem">Such as "must be str, not bytes".</param>
internal sealed record Mismatch(string Path, string Problem)
{
    /// <param name="whole">What the data is called, such as <c>result</c>.</param>
    public string Describe(string whole) => $"{whole}{Path} {Problem}";
}

/// <summary>
/// Converts arguments, results and events to the application's types, and finds what the serializer would change in
/// them: it drops a field that a record lacks, and gives a missing one 0.
/// </summary>
/// <typeparam name="TValue">A program's value, or JSON where there is no VM, as in the HTTP client.</typeparam>
internal abstract class DataConverter<TValue>(JsonSerializerOptions options)
{
    private readonly ConcurrentDictionary<Type, Shape> _shapes = new();
    private readonly ConcurrentDictionary<Type, (JsonTypeInfo Info, bool HasFormerNames)> _targets = new();

    /// <param name="Name">The type in Python, such as <c>list[int]</c>.</param>
    /// <param name="Check">Gets a value that is not None, and the nullability of the type's elements.</param>
    public sealed record Shape(string Name, Func<TValue, NullabilityInfo?, Mismatch?> Check);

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
    public Mismatch? Find(TValue value, Type type, NullabilityInfo? nullability) =>
        Find(value, ShapeOf(type), type, nullability);

    /// <exception cref="JsonException">The JSON does not fit.</exception>
    public object? Deserialize(ReadOnlySpan<byte> json, Type type)
    {
        (JsonTypeInfo info, bool hasFormerNames) = _targets.GetOrAdd(type, NewTarget, options);
        if (!hasFormerNames)
            return JsonSerializer.Deserialize(json, info);
        var tree = JsonNode.Parse(json, new() { PropertyNameCaseInsensitive = options.PropertyNameCaseInsensitive });
        return RecordFields.Rename(tree, type, options).Deserialize(info);
    }

    private static (JsonTypeInfo, bool) NewTarget(Type type, JsonSerializerOptions options)
    {
        JsonSerializerOptions seeded = SeededComparer.AddTo(options);
        seeded.MakeReadOnly();
        return (seeded.GetTypeInfo(type), RecordFields.HasFormerNames(type, seeded, seen: []));
    }

    /// <summary>Returns what is converted in place of a value, such as the value of an enum's member.</summary>
    protected virtual TValue PlainOf(TValue value) => value;

    protected abstract bool IsNone(TValue value);

    /// <summary>Returns the name of a value's type in Python.</summary>
    protected abstract string TypeOf(TValue value);

    /// <returns>Null if it is not a string.</returns>
    protected abstract string? TextOf(TValue value);

    /// <param name="name">The collection to make of them, such as <c>set[int]</c>.</param>
    protected abstract bool TryGetItems(TValue value, string name, out ReadOnlySpan<TValue> items);

    /// <returns>Null if it is neither a dict nor a record.</returns>
    protected abstract (string Name, TValue Key, TValue Item)[]? EntriesOf(TValue value);

    protected abstract Mismatch? FindInKey(TValue key, Type type);

    protected abstract Shape ShapeOfScalar(Type type, string name);

    private Mismatch? Find(TValue value, Shape shape, Type type, NullabilityInfo? nullability)
    {
        value = PlainOf(value);
        if (!IsNone(value))
            return shape.Check(value, nullability);
        return RecordFields.AllowsNone(type, nullability) ? null : Wrong(shape.Name, value);
    }

    protected Mismatch Wrong(string expected, TValue value) =>
        new("", $"must be {expected}, not {(IsNone(value) ? "None" : Excerpt.Of(TypeOf(value)))}");

    private Shape ShapeOf(Type type) => _shapes.GetOrAdd(type, static (type, self) => self.NewShape(type), this);

    private Shape NewShape(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        JsonTypeInfo info = options.GetTypeInfo(type);
        string name = PythonTypes.Of(type);
        Assembly converter = info.Converter.GetType().Assembly;
        bool isOfIridium = converter == typeof(TupleConverter).Assembly;
        bool isOfApplication = converter != typeof(JsonSerializer).Assembly && !isOfIridium;
        if (!isOfApplication && (name == "Any" || type.IsAssignableTo(typeof(JsonNode))))
            return ShapeOfScalar(type, "Any");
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
        return ShapeOfScalar(type, name);
    }

    protected Shape Simple(string name, Func<TValue, bool> accepts) =>
        new(name, (value, _) => accepts(value) ? null : Wrong(name, value));

    protected Shape Number(string name, Func<TValue, bool> accepts, Func<TValue, bool> fits) =>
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
            return ShapeOfScalar(type, "int");
        // The serializer combines "Low, High" for any enum, which gives a third member or none.
        bool isFlags = type.IsDefined(typeof(FlagsAttribute));
        return Simple($"the name of a {type.Name}", value =>
            TextOf(value) is { } text
            && !long.TryParse(text, CultureInfo.InvariantCulture, out _)
            && (isFlags || !text.Contains(',') || members.Any(member => member.ToString() == text))
        );
    }

    /// <summary>Returns whether a decimal can hold all digits of a number. Parsing rounds one that it cannot.</summary>
    protected static bool DecimalHolds(string text)
    {
        return decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal parsed)
            && DigitsOf(parsed.ToString(CultureInfo.InvariantCulture)) == DigitsOf(text);

        static string DigitsOf(string number) => number.Split('E', 'e')[0].Replace(".", "").Trim('-', '0');
    }

    private Mismatch? FindInItems(TValue value, string name, JsonTypeInfo info, NullabilityInfo? nullability)
    {
        if (!TryGetItems(value, name, out ReadOnlySpan<TValue> items))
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

    private Mismatch? FindInDict(TValue value, string name, JsonTypeInfo info, NullabilityInfo? nullability)
    {
        if (EntriesOf(value) is not { } entries)
            return Wrong(name, value);
        NullabilityInfo? ofItems = ElementOf(nullability, info);
        foreach ((string text, TValue key, TValue item) in entries)
        {
            if (FindInKey(key, info.KeyType!) is { } ofKey)
                return new Mismatch("", $"has a key that {ofKey.Problem}");
            if (Find(item, info.ElementType!, ofItems) is { } inner)
                return inner with { Path = $".{Excerpt.Of(text)}{inner.Path}" };
        }
        return null;
    }

    private Mismatch? FindInRecord(TValue value, JsonTypeInfo info, Dictionary<string, Field> fields, Field[] inOrder)
    {
        if (EntriesOf(value) is not { } entries)
            return Wrong("dict", value);
        Span<bool> isGiven = fields.Count <= 64 ? stackalloc bool[64] : new bool[fields.Count];
        for (int index = 0; index < entries.Length; index++)
        {
            (string key, _, TValue item) = entries[index];
            // Most records have their fields in the declared order, and a lookup that ignores case is slow.
            Field? field = index < inOrder.Length && inOrder[index].Name == key ? inOrder[index] : null;
            if (field is null && !fields.TryGetValue(key, out field))
            {
                if (info.Properties.Any(property => property.IsExtensionData))
                    continue;
                return new Mismatch("", $"has the field '{Excerpt.Of(key)}', which the host's {info.Type.Name} lacks");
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

    private static NullabilityInfo? ElementOf(NullabilityInfo? collection, JsonTypeInfo info) =>
        collection?.ElementType
        ?? (collection?.GenericTypeArguments is [.., var last] && last.Type == info.ElementType ? last : null);
}
