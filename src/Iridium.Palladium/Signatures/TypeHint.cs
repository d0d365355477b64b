using System.Collections.Immutable;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Signatures;

/// <summary>What a type hint says about a JSON value.</summary>
internal abstract record TypeHint
{
    public static readonly TypeHint Any = new Scalar(ScalarKind.Any);

    public static readonly TypeHint None = new Scalar(ScalarKind.None);

    public sealed record Scalar(ScalarKind Kind) : TypeHint;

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

/// <param name="IsDecorated">Whether a decorator may have replaced the function by one with other parameters.</param>
internal sealed record FunctionSignature(
    string Name,
    string Text,
    string? Documentation,
    ImmutableArray<Field> Parameters,
    TypeHint Result,
    bool IsDecorated
);
