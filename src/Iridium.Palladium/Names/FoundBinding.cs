using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>A place where a name gets a value.</summary>
/// <param name="Name">That of an attribute begins with a dot.</param>
/// <param name="Scope">Where it stands.</param>
/// <param name="Source">
/// The <see cref="Expression"/> that is assigned, a <see cref="Parameter"/>, a <see cref="Statement.Class"/> or
/// <see cref="Statement.Function"/>, or the whole name of what is imported. Null for all else.
/// </param>
internal sealed record FoundBinding(string Name, Scope Scope, object? Source);
