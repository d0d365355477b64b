using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Names;

/// <summary>A place where a name is read.</summary>
internal sealed record NameRead(string Name, Scope Scope, Span Span)
{
    /// <summary>Whether the name is part of a variable's type hint.</summary>
    public bool IsInVariableHint { get; init; }
}
