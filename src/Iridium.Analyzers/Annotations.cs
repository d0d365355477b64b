using Microsoft.CodeAnalysis;

namespace Iridium.Analyzers;

/// <summary>
/// The attributes of <c>Iridium.Vm.Values</c> with which code states why it needs no metered primitive.
/// </summary>
internal static class Annotations
{
    public const string Bounded = "BoundedAttribute";
    public const string ChargedByCaller = "ChargedByCallerAttribute";

    /// <summary>
    /// Whether the symbol has the attribute, or the property, function or type that contains it does.
    /// </summary>
    public static bool Applies(string attribute, ISymbol symbol) => Scopes(symbol).Any(scope => IsOn(attribute, scope));

    /// <summary>The symbol, and the property, functions and types that contain it.</summary>
    public static IEnumerable<ISymbol> Scopes(ISymbol? symbol)
    {
        for (
            ;
            symbol is not (null or INamespaceSymbol);
            symbol = (symbol as IMethodSymbol)?.AssociatedSymbol ?? symbol.ContainingSymbol
        )
            yield return symbol;
    }

    /// <summary>Whether the symbol itself has the attribute.</summary>
    public static bool IsOn(string attribute, ISymbol symbol) =>
        symbol.GetAttributes().Any(found => found.AttributeClass?.Name == attribute);
}
