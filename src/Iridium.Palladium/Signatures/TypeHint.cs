using System.Collections.Immutable;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Signatures;

/// <summary>What a type hint says about a JSON value.</summary>
internal abstract record TypeHint
{
    public static readonly TypeHint Any = new Scalar(ScalarKind.Any, null, null, "any value");

    public static readonly TypeHint None = new Scalar(ScalarKind.None, "null", null, "null");

    /// <summary>The other scalars, by their qualified names in Python.</summary>
    public static readonly IReadOnlyDictionary<string, Scalar> Scalars = new Dictionary<string, Scalar>
    {
        ["bool"] = new(ScalarKind.Boolean, "boolean", null, "true or false"),
        ["int"] = new(ScalarKind.Integer, "integer", "int64", "an integer"),
        ["float"] = new(ScalarKind.Float, "number", "double", "a number"),
        ["str"] = new(ScalarKind.String, "string", null, "a string"),
        ["bytes"] = new(ScalarKind.Bytes, "string", "byte", "a Base64 string"),
        ["decimal.Decimal"] = new(ScalarKind.Decimal, "number", "decimal", "a decimal number such as 9.95 or \"9.95\""),
        ["uuid.UUID"] = new(ScalarKind.Uuid, "string", "uuid", "a UUID string"),
        ["datetime.datetime"] = new(ScalarKind.DateTime, "string", "date-time", ExpectedDateTime),
        ["datetime.date"] = new(ScalarKind.Date, "string", "date", "a date such as \"2030-01-31\""),
        ["datetime.time"] = new(ScalarKind.Time, "string", "time", "a time such as \"09:30:00\""),
        ["datetime.timedelta"] = new(ScalarKind.TimeDelta, "string", "time-span", ExpectedDuration),
    };

    private const string ExpectedDateTime = "a date and time such as \"2030-01-31T09:30:00Z\"";
    private const string ExpectedDuration = "a number of seconds or a duration such as \"1.02:30:00\"";

    /// <param name="Type">With the format, its description in JSON Schema.</param>
    /// <param name="Expected">What an error message asks for.</param>
    public sealed record Scalar(ScalarKind Kind, string? Type, string? Format, string Expected) : TypeHint;

    /// <param name="Type">The built-in class: <c>list</c>, <c>tuple</c>, <c>set</c> or <c>frozenset</c>.</param>
    public sealed record Collection(string Type, TypeHint Item) : TypeHint;

    public sealed record Tuple(ImmutableArray<TypeHint> Items) : TypeHint;

    public sealed record Mapping(TypeHint Key, TypeHint Value) : TypeHint;

    public sealed record Union(ImmutableArray<TypeHint> Options) : TypeHint;

    /// <param name="Values">Each is a string, a long, a double, a bool or null.</param>
    public sealed record Literal(ImmutableArray<object?> Values) : TypeHint;

    public sealed record Class(ClassHint Definition) : TypeHint;
}

internal enum ScalarKind
{
    Any,
    None,
    Boolean,
    Integer,
    Float,
    String,
    Bytes,
    Decimal,
    DateTime,
    Date,
    Time,
    TimeDelta,
    Uuid,
}

internal enum ClassKind
{
    Enum,
    Dataclass,
    TypedDict,
    NamedTuple,
}

/// <summary>
/// A class of the program. Its fields are filled in after it is created, because they can refer to it.
/// </summary>
internal sealed class ClassHint(string module, string name, ClassKind kind, string? documentation)
{
    public string Module => module;

    public string Name => name;

    public ClassKind Kind => kind;

    public string? Documentation => documentation;

    public ImmutableArray<Field> Fields { get; set; } = [];

    /// <summary>
    /// The values of an enum's members; <see cref="TypeHint.Any"/> if the source alone does not tell them.
    /// </summary>
    public TypeHint Values { get; set; } = TypeHint.Any;
}

/// <summary>A parameter of a function, or a field of a class.</summary>
internal sealed record Field(string Name, TypeHint Type, bool IsRequired, ParameterKind Kind = ParameterKind.Positional)
{
    /// <summary>The default value, if it is a constant other than None.</summary>
    public object? Default { get; init; }

    /// <summary>
    /// Whether it has <c>init=False</c>. Results have such a field, so an argument may, but it is ignored.
    /// </summary>
    public bool IsComputed { get; init; }
}

/// <param name="Text">Its header as it is written, on one line: <c>add(count: int = 1) -&gt; int</c>.</param>
/// <param name="IsDecorated">Whether a decorator may have replaced the function by one with other parameters.</param>
internal sealed record FunctionSignature(
    string Name,
    string Text,
    string? Documentation,
    ImmutableArray<Field> Parameters,
    TypeHint Result,
    bool IsDecorated
);
