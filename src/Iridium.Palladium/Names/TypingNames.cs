using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>The library names that <c>class Box[T]</c> and <c>type Pair = …</c> use implicitly.</summary>
internal static class TypingNames
{
    public const string Module = "_typing";
    public const string Alias = "lazy_alias";
    public const string Generic = "generic_base";

    /// <summary>The hidden variable with the last base of a class that has type parameters.</summary>
    public const string GenericBase = ".generic";

    /// <summary>The implicit import of these names.</summary>
    public static Statement.ImportFrom Import { get; } =
        new(Module, 0, [Name("TypeVar"), Name("TypeVarTuple"), Name("ParamSpec"), Name(Generic), Name(Alias)], default);

    private static ImportedName Name(string name) => new(name, null, default);

    /// <summary>Returns the class for a type parameter with the given number of stars.</summary>
    public static string TypeOf(int stars) =>
        stars switch
        {
            0 => "TypeVar",
            1 => "TypeVarTuple",
            _ => "ParamSpec",
        };
}
