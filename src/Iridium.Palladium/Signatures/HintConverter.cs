using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Palladium.Library.Modules.Decimals;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Signatures;

/// <summary>
/// A converted value, or a plan for creating one. Only the program can run its own constructors, so it gets a plan for
/// their objects, which <c>build_argument</c> in the prelude carries out.
/// </summary>
internal readonly record struct Converted(Value Value, bool IsPlan = false)
{
    public Value Plan => IsPlan ? Value : new TupleObject([Value]);

    /// <param name="module">
    /// The module of the class; null for a built-in collection, which receives the parts as one list.
    /// </param>
    /// <param name="keys">The names under which the parts are passed; null to pass them by position.</param>
    public static Converted Create(
        string? module,
        string type,
        IEnumerable<string>? keys,
        IEnumerable<Converted> parts
    ) =>
        new(
            new TupleObject([
                module is null ? Value.None : module,
                type,
                keys is null ? Value.None : new TupleObject([.. keys.Select(key => (Value)key)]),
                .. parts.Select(part => part.Plan),
            ]),
            IsPlan: true
        );
}

/// <summary>
/// Converts JSON to values by type hints. A mismatch is a null result and not an exception, because unions try one type
/// after another.
/// </summary>
/// <param name="arguments">All that it will convert, whose size decides how many steps it may take.</param>
internal sealed partial class HintConverter(JsonElement arguments)
{
    public const string TooComplex =
        "The arguments are too complex to match against the type hints. Send fewer or flatter values.";

    /// <summary>
    /// Nested unions can take exponential time, and each option of a union reads its value again. So the steps are
    /// limited in proportion to the bytes, of which each may be compared with the members of a large enum.
    /// </summary>
    private const int FreeSteps = 100_000,
        StepsPerByte = 256,
        MaxSteps = 10_000_000;

    /// <summary>The steps that a .NET exception and a small JSON document are worth.</summary>
    private const int ExceptionSteps = 300,
        DocumentSteps = 8;

    /// <summary>Parsing a number takes quadratic time. CPython has the same limit.</summary>
    private const int MaxDigits = 4300;

    private readonly long _maxSteps =
        arguments.ValueKind == JsonValueKind.Undefined
            ? FreeSteps
            : Math.Min(MaxSteps, FreeSteps + (long)StepsPerByte * JsonMarshal.GetRawUtf8Value(arguments).Length);

    private readonly Heap _heap = HostHeap.Create();
    private readonly ValueReader _reader = ValueReader.For(Naming.Default);
    private Func<string> _problem = () => "";
    private string _path = "";

    /// <summary>Whether only the types match that <c>json.loads</c> would give the value.</summary>
    private bool _isExact;

    /// <summary>The work that it has done.</summary>
    public long Steps { get; private set; }

    /// <summary>Describes the latest mismatch.</summary>
    public string Describe(string name) => $"'{name}{_path}' {_problem()}";

    public Converted? Convert(TypeHint hint, JsonElement json)
    {
        // A container that has a hint for its items is read item by item.
        bool isReadWhole =
            json.ValueKind is not (JsonValueKind.Array or JsonValueKind.Object)
            || hint is TypeHint.Scalar { Kind: ScalarKind.Any };
        int fields = hint is TypeHint.Class named ? named.Definition.Fields.Length : 0;
        Spend(1 + (isReadWhole ? StepsToRead(json) : 0) + fields / 16);
        if (_isExact && !IsOwnType(hint, json))
            return null;
        bool isArray = json.ValueKind == JsonValueKind.Array;
        switch (hint)
        {
            case TypeHint.Scalar { Kind: ScalarKind.Uuid }
                when json.ValueKind == JsonValueKind.String && Guid.TryParse(json.GetString(), out Guid id):
                return Converted.Create("uuid", "UUID", null, [new Converted(id.ToString())]);
            case TypeHint.Scalar scalar when ConvertScalar(scalar.Kind, json) is { IsBound: true } value:
                return new Converted(value);
            case TypeHint.Literal literal when literal.Values.Any(value => IsEqual(value, json)):
                return new Converted(_reader.Read(_heap, json));
            case TypeHint.Union union:
                return ConvertUnion(union, json);
            case TypeHint.Collection collection when isArray:
                return Collect(collection.Type, ConvertItems(json, _ => collection.Item));
            case TypeHint.Tuple tuple when isArray && json.GetArrayLength() == tuple.Items.Length:
                return Collect("tuple", ConvertItems(json, index => tuple.Items[index]));
            case TypeHint.Mapping mapping when json.ValueKind == JsonValueKind.Object:
                return ConvertMapping(mapping, json);
            case TypeHint.Class({ Kind: ClassKind.Enum } type):
                return Construct(type, Convert(type.Values, json) is { } member ? [member] : null);
            case TypeHint.Class({ Kind: ClassKind.NamedTuple } type) when isArray && Takes(type, json.GetArrayLength()):
                return Construct(type, ConvertItems(json, index => type.Fields[index].Type));
            case TypeHint.Class type when json.ValueKind == JsonValueKind.Object:
                return ConvertFields(type.Definition, json);
            default:
                return Mismatch(hint, json);
        }

        static bool Takes(ClassHint type, int count) =>
            count <= type.Fields.Length && count >= type.Fields.Count(field => field.IsRequired);

        static Converted? Construct(ClassHint type, List<Converted>? parts) =>
            parts is null ? null : Converted.Create(type.Module, type.Name, null, parts);
    }

    /// <summary>Converts a field of a form: a string, or an array of them if it occurs several times.</summary>
    public Converted? ConvertField(TypeHint hint, JsonElement json)
    {
        if (hint is TypeHint.Collection collection)
        {
            JsonElement[] given = json.ValueKind == JsonValueKind.Array ? [.. json.EnumerateArray()] : [json];
            Converted?[] items = Array.ConvertAll(given, item => ConvertField(collection.Item, item));
            return items.Any(item => item is null) ? null : Collect(collection.Type, [.. items.OfType<Converted>()]);
        }
        if (json.ValueKind != JsonValueKind.String)
            return Convert(hint, json);
        // A browser sends "on" for a checkbox, and the empty string for a field that was left out.
        string text = json.GetString()!;
        return ConvertKey(hint, text)
            ?? (text is "on" or "" ? Convert(hint, JsonElement.Parse(text == "on" ? "true" : "null")) : null);
    }

    /// <summary>
    /// Returns a list, tuple, set or dict of the items. The items of a dict are its keys and values in turn.
    /// </summary>
    public Converted? Collect(string type, List<Converted>? items)
    {
        if (items is null)
            return null;
        if (!items.Exists(item => item.IsPlan))
        {
            if (type == "tuple")
                return new Converted(new TupleObject([.. items.Select(item => item.Value)]));
            if (type == "list")
                return new Converted(new ListObject(_heap.Meter, [.. items.Select(item => item.Value)]));
            if (type == "dict")
            {
                var dict = new DictObject(_heap);
                int index = 0;
                while (index < items.Count && dict.TrySet(_heap, items[index].Value, items[index + 1].Value))
                    index += 2;
                if (index == items.Count)
                    return new Converted(dict);
            }
        }
        return Converted.Create(null, type, null, items);
    }

    private void Spend(long steps)
    {
        Steps += steps;
        if (Steps > _maxSteps)
            throw new ArgumentException(TooComplex);
    }

    private static bool IsWrittenAsInteger(JsonElement json) =>
        json.ValueKind == JsonValueKind.Number && !JsonMarshal.GetRawUtf8Value(json).ContainsAny(".eE"u8);

    /// <summary>Whether a hint would take a value as it is, if it takes it at all.</summary>
    private static bool IsOwnType(TypeHint hint, JsonElement json) =>
        hint switch
        {
            TypeHint.Scalar { Kind: ScalarKind.Integer } => IsWrittenAsInteger(json),
            TypeHint.Scalar { Kind: ScalarKind.Float } => json.ValueKind == JsonValueKind.Number
                && !IsWrittenAsInteger(json),
            TypeHint.Scalar scalar => scalar.Kind <= ScalarKind.String,
            TypeHint.Collection collection => collection.Type == "list",
            TypeHint.Class type => type.Definition.Kind == ClassKind.TypedDict,
            _ => hint is not TypeHint.Tuple,
        };

    private static int StepsToRead(JsonElement json) =>
        JsonMarshal.GetRawUtf8Value(json).Length / (json.ValueKind == JsonValueKind.String ? 32 : 4);

    private Value ConvertScalar(ScalarKind kind, JsonElement json) =>
        (kind, json.ValueKind) switch
        {

            (ScalarKind.Any, _)
            or
            (ScalarKind.None, JsonValueKind.Null)
            or
            (ScalarKind.String, JsonValueKind.String)
            or (ScalarKind.Boolean, JsonValueKind.True or JsonValueKind.False) => _reader.Read(_heap, json),
            (ScalarKind.Integer, JsonValueKind.Number) when IsWrittenAsInteger(json) => _reader.Read(_heap, json),
            (ScalarKind.Integer, JsonValueKind.Number)
                when json.TryGetDouble(out double whole) && double.IsInteger(whole) && Math.Abs(whole) < 1L << 53 =>
                (long)whole,
            (ScalarKind.Float, JsonValueKind.Number)
                when json.TryGetDouble(out double number) && double.IsFinite(number) => number,
            // JSON has no numbers for these, so results have them as strings.
            (ScalarKind.Float, JsonValueKind.String) when json.GetString() is "NaN" or "Infinity" or "-Infinity" =>
                double.Parse(json.GetString()!, CultureInfo.InvariantCulture),
            (ScalarKind.Decimal, JsonValueKind.Number) => ParseScalar(kind, json.GetRawText()),
            (ScalarKind.TimeDelta, JsonValueKind.Number)
                when json.TryGetDouble(out double seconds) && Math.Abs(seconds) < 1e11 => _reader.Read(
                _heap,
                TimeSpan.FromSeconds(seconds)
            ),
            (ScalarKind.Bytes, JsonValueKind.String) when json.TryGetBytesFromBase64(out byte[]? bytes) =>
                new BytesObject(bytes),
            (>= ScalarKind.Decimal, JsonValueKind.String) => ParseScalar(kind, json.GetString()!),
            _ => default,
        };

    private Value ParseScalar(ScalarKind kind, string text)
    {
        if (text.Length > MaxDigits)
            return default;
        try
        {
            return kind switch
            {
                ScalarKind.Decimal
                    when DecimalText.Parse(_heap.Meter, text) is { } number
                        && (number.IsFinite || text is "NaN" or "Infinity" or "-Infinity") => number,
                ScalarKind.DateTime when IsoText.TryParse(text, out DateTimeObject? moment, out _) => moment!,
                ScalarKind.Date when IsoText.TryParseDate(text, out int day, out _) => new DateObject(day),
                ScalarKind.Time when IsoText.TryParseTime(text, out long microseconds, out ZoneObject? zone) =>
                    new TimeObject(microseconds, zone),
                ScalarKind.TimeDelta
                    when text.Contains(':')
                        && TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out TimeSpan span) =>
                    _reader.Read(_heap, span),
                _ => default(Value),
            };
        }
        catch (ProgramError)
        {
            // The form is right, but there is no such week or time.
            Spend(ExceptionSteps);
            return default;
        }
    }

    private bool IsEqual(object? constant, JsonElement json)
    {
        Spend(1 + StepsToRead(json));
        return (constant, json.ValueKind) switch
        {
            (null, JsonValueKind.Null) or (true, JsonValueKind.True) or (false, JsonValueKind.False) => true,
            (string text, JsonValueKind.String) => json.ValueEquals(text),
            (long number, JsonValueKind.Number) => json.TryGetInt64(out long given) && given == number,
            (double number, JsonValueKind.Number) => json.TryGetDouble(out double given) && given == number,
            _ => false,
        };
    }

    /// <summary>
    /// Prefers an option that takes the value as it is. Otherwise the first one that matches converts it.
    /// </summary>
    private Converted? ConvertUnion(TypeHint.Union union, JsonElement json)
    {
        if (_isExact || union.Options is [_, TypeHint.Scalar { Kind: ScalarKind.None }])
            return ConvertFirst(union, json);
        _isExact = true;
        Converted? exact = ConvertFirst(union, json);
        _isExact = false;
        return exact ?? ConvertFirst(union, json);
    }

    private Converted? ConvertFirst(TypeHint.Union union, JsonElement json)
    {
        (string Path, Func<string> Problem) deepest = ("", _problem);
        foreach (TypeHint option in union.Options)
        {
            if (Convert(option, json) is { } converted)
                return converted;
            if (_path.Length > deepest.Path.Length)
                deepest = (_path, _problem);
        }
        if (deepest.Path.Length == 0)
            return Mismatch(union, json);
        (_path, _problem) = deepest;
        return null;
    }

    private List<Converted>? ConvertItems(JsonElement array, Func<int, TypeHint> hintAt)
    {
        List<Converted> items = [];
        foreach (JsonElement item in array.EnumerateArray())
        {
            if (Convert(hintAt(items.Count), item) is not { } converted)
            {
                _path = $"[{items.Count}]{_path}";
                return null;
            }
            items.Add(converted);
        }
        return items;
    }

    private Converted? ConvertMapping(TypeHint.Mapping mapping, JsonElement json)
    {
        List<Converted> items = [];
        foreach (JsonProperty member in json.EnumerateObject())
        {
            Spend(JsonMarshal.GetRawUtf8PropertyName(member).Length / 16);
            if (ConvertKey(mapping.Key, member.Name) is not { } key)
                return Fail(member.Name, () => $"is not a valid key: it must be {Expected(mapping.Key)}");
            if (Convert(mapping.Value, member.Value) is not { } value)
                return Within(member.Name);
            items.AddRange(key, value);
        }
        return Collect("dict", items);
    }

    /// <summary>JSON keys are strings, so a number, a boolean or None arrives as its JSON text.</summary>
    private Converted? ConvertKey(TypeHint hint, string key)
    {
        if (hint is TypeHint.Scalar { Kind: ScalarKind.Any or ScalarKind.String })
            return new Converted(key);
        Spend(DocumentSteps);
        if (Convert(hint, JsonSerializer.SerializeToElement(key, Naming.Default)) is { } asText)
            return asText;
        return _isExact || !JsonScalar().IsMatch(key) ? null : Convert(hint, JsonElement.Parse(key));
    }

    [GeneratedRegex(@"\A(true|false|null|-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?)\z")]
    private static partial Regex JsonScalar();

    private Converted? ConvertFields(ClassHint type, JsonElement json)
    {
        OrderedDictionary<string, Converted> given = [];
        foreach (JsonProperty member in json.EnumerateObject())
        {
            string name = member.Name;
            Spend((type.Fields.Length + name.Length) / 16);
            if (type.Fields.FirstOrDefault(field => field.Name == name) is not { } known)
                return Fail(name, () =>
                    $"is not a field of {type.Name}, which has {Join(type.Fields.Select(field => field.Name), ", ")}"
                );
            if (known.IsComputed)
                continue;
            if (Convert(known.Type, member.Value) is not { } value)
                return Within(name);
            given[name] = value;
        }
        if (type.Fields.FirstOrDefault(field => field.IsRequired && !given.ContainsKey(field.Name)) is { } missing)
            return Fail(missing.Name, () => $"is missing; {type.Name} requires it");
        return type.Kind == ClassKind.TypedDict
            ? Collect("dict", [.. given.SelectMany(pair => new[] { new Converted(pair.Key), pair.Value })])
            : Converted.Create(type.Module, type.Name, given.Keys, given.Values);
    }

    private Converted? Mismatch(TypeHint hint, JsonElement json)
    {
        _path = "";
        _problem = () => $"must be {Expected(hint)}, not {Shorten(json.GetRawText())}";
        return null;
    }

    private Converted? Fail(string member, Func<string> problem)
    {
        _path = "";
        _problem = problem;
        return Within(member);
    }

    private Converted? Within(string member)
    {
        _path = $".{Shorten(member)}{_path}";
        return null;
    }

    public static string Shorten(string text) => Excerpt.Within(text, 60, "...");

    private static string Join(IEnumerable<string> items, string separator) => string.Join(separator, items.Take(20));

    private static string Quote(object? constant) =>
        JsonSerializer.Serialize(constant is string text ? Shorten(text) : constant, Naming.Default);

    private static string Expected(TypeHint hint) =>
        hint switch
        {
            TypeHint.Scalar scalar => scalar.Expected,
            TypeHint.Collection => "an array",
            TypeHint.Tuple tuple => $"an array of {tuple.Items.Length} items",
            TypeHint.Union union => Join(union.Options.Select(Expected), " or "),
            TypeHint.Literal literal => $"one of {Join(literal.Values.Select(Quote), ", ")}",
            TypeHint.Class { Definition: { Kind: ClassKind.Enum } type } => Expected(type.Values),
            TypeHint.Class { Definition: var type } => $"an object with the fields of {type.Name}",
            _ => "an object",
        };
}
