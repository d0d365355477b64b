using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Names;

/// <summary>A place where a name is read.</summary>
internal sealed record NameRead(string Name, Scope Scope, Span Span);
