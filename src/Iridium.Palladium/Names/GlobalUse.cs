using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Names;

/// <summary>A use of a name that might belong to the library.</summary>
/// <param name="Name">The called function, or the object whose member is accessed.</param>
/// <param name="Member">The member, or null for a call.</param>
/// <param name="Scope">The scope that contains the use.</param>
/// <param name="Part">The part between the name and the member, as in <c>os.path.exists</c>; otherwise null.</param>
internal sealed record GlobalUse(string Name, string? Member, Scope Scope, Span Span, string? Part = null);
