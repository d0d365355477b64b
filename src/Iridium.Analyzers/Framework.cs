using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Iridium.Analyzers;

/// <summary>
/// Classifies the methods of .NET and of packages by their signatures, so that one that nobody has listed is reported
/// too.
/// </summary>
internal static class Framework
{
    /// <summary>Types whose methods take constant time, or look at one element or key.</summary>
    private static readonly HashSet<string> CheapTypes =
    [
        "Unsafe",
        "MemoryMarshal",
        "BinaryPrimitives",
        "BitConverter",
        "Vector128",
        "Vector256",
        "Rune",
        "Char",
        "CharUnicodeInfo",
        "Volatile",
        "Interlocked",
        "ArgumentOutOfRangeException",
        "CollectionExtensions",
        "ConditionalWeakTable",
        "Lazy",
        "Nullable",
        "RuntimeHelpers",
    ];

    /// <summary>Methods that return what exists, although its size varies.</summary>
    private static readonly HashSet<string> CheapMethods =
    [
        "Empty",
        "Invoke",
        "Pop",
        "Peek",
        "Abs",
        "EnumerateRunes",
        "GetEnumerator",
    ];

    private static readonly HashSet<string> GrowingMethods =
    [
        "Add",
        "AddRange",
        "TryAdd",
        "GetOrAdd",
        "Push",
        "Enqueue",
        "Insert",
        "UnionWith",
        "Resize",
        "Rent",
    ];

    private static readonly HashSet<string> SortingOrGrouping =
    [
        "Order",
        "OrderBy",
        "OrderByDescending",
        "Distinct",
        "DistinctBy",
        "GroupBy",
        "Intersect",
        "Except",
        "Union",
    ];

    public static bool Declares(ISymbol symbol) =>
        symbol.ContainingAssembly is { } assembly && !assembly.Name.StartsWith("Iridium", StringComparison.Ordinal);

    /// <summary>Whether a lambda is an argument of a method of the framework, such as a LINQ operator.</summary>
    public static bool IsGiven(IOperation lambda) =>
        lambda.Parent?.Parent is IArgumentOperation { Parameter: { } parameter } && Declares(parameter);

    /// <summary>Whether a call whose operands have no bound can allocate without one.</summary>
    public static bool Allocates(IMethodSymbol method)
    {
        INamedTypeSymbol owner = method.ContainingType;
        if (CheapTypes.Contains(owner.Name) || CheapMethods.Contains(method.Name))
            return false;
        if (method.MethodKind == MethodKind.Constructor)
            return Sizes.Varies(owner) && !Sizes.IsSpan(owner) || owner.Name == "Regex";
        if (GrowingMethods.Contains(method.Name) && owner.IsReferenceType || SortingOrGrouping.Contains(method.Name))
            return true;
        ITypeSymbol result = method.OriginalDefinition.ReturnType;
        bool isView = Sizes.IsSpan(result) || result.TypeKind == TypeKind.Interface;
        bool isOperand = Sizes.IsBigInteger(owner) && method.Name is "Min" or "Max" or "Clamp";
        return Sizes.Varies(result) && !isView && !isOperand;
    }

    /// <summary>
    /// Whether a call can be expensive although its operands are small: it grows its receiver, or a number says how
    /// much it makes.
    /// </summary>
    public static bool Amplifies(IMethodSymbol method) =>
        GrowingMethods.Contains(method.Name) && method.ContainingType.IsReferenceType
        || method.Name is "PadLeft" or "PadRight" or "Pow" or "Repeat" or "Range"
        || method.ContainingType.SpecialType == SpecialType.System_String
            && method.Name is ".ctor" or "Create"
            && method.Parameters.Any(IsNumber)
        || method.MethodKind == MethodKind.Constructor
            && method.ContainingType is { IsReferenceType: true, SpecialType: not SpecialType.System_String };

    private static bool IsNumber(IParameterSymbol parameter) => parameter.Type.SpecialType == SpecialType.System_Int32;
}
