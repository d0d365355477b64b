using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>An <c>import</c> of a module.</summary>
/// <param name="Statement">A <see cref="Statement.Import"/> or <see cref="Statement.ImportFrom"/>.</param>
/// <param name="Scope">Where it stands.</param>
/// <param name="Replaces">
/// Within <c>except ImportError</c>: the imports of the <c>try</c>, of which one must fail first.
/// </param>
internal sealed record FoundImport(Statement Statement, Scope Scope, Range? Replaces)
{
    /// <summary>Whether it is a fallback whose own failure nothing handles.</summary>
    public bool IsLastResort { get; init; }
}
