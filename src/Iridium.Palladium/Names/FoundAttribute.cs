using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>An attribute access on any expression, such as <c>re.compile(text).scanner</c>.</summary>
/// <param name="Scope">The scope that contains it.</param>
internal sealed record FoundAttribute(Expression.Attribute Attribute, Scope Scope);
