using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>A place where a name is bound.</summary>
/// <param name="Name">The name. An attribute's name starts with a dot.</param>
/// <param name="Scope">The scope that contains the binding.</param>
/// <param name="Source">
/// The assigned <see cref="Expression"/>, a <see cref="Parameter"/>, a <see cref="Statement.Class"/>, a
/// <see cref="Statement.Function"/>, or the qualified name of an import. Otherwise null.
/// </param>
internal sealed record FoundBinding(string Name, Scope Scope, object? Source, Span Span);
