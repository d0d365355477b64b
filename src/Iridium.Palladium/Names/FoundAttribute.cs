using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>A member that is taken from anything: <c>re.compile(text).scanner</c>.</summary>
/// <param name="Scope">Where it stands.</param>
internal sealed record FoundAttribute(Expression.Attribute Attribute, Scope Scope);
