using System.Collections.Immutable;

namespace Iridium.Vm.Assembly;

/// <summary>The kind of a <see cref="Symbol"/>.</summary>
internal enum SymbolKind
{
    /// <summary>A code label. The value is its byte address.</summary>
    Code,

    /// <summary>A data label. The value is its offset in the read-only section.</summary>
    Data,

    /// <summary>A named number.</summary>
    Constant,
}

/// <summary>A name declared in a source.</summary>
/// <param name="Value">The address, offset or number.</param>
internal sealed record Symbol(string Name, SymbolKind Kind, double Value);

/// <summary>The symbols of a source.</summary>
/// <param name="Symbols">The symbols in declaration order.</param>
internal sealed record SymbolTable(ImmutableArray<Symbol> Symbols)
{
    /// <summary>A table without symbols.</summary>
    public static SymbolTable Empty { get; } = new([]);
}
