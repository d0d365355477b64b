using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>A call of a name or of its member: <c>charge(…)</c>, <c>host.charge(…)</c>.</summary>
/// <param name="Scope">The scope that contains it.</param>
internal sealed record FoundCall(Expression.Call Call, Scope Scope);
