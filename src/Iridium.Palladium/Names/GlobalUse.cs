using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Names;

/// <summary>Something that a program does with a name that may belong to the library.</summary>
/// <param name="Name">The name of a function that is called, or of what a member is taken from.</param>
/// <param name="Member">The member, or null for a call.</param>
/// <param name="Scope">Where it stands.</param>
/// <param name="Span">Where it is written.</param>
/// <param name="Part">What stands between name and member, as in <c>os.path.exists</c>; else null.</param>
internal sealed record GlobalUse(string Name, string? Member, Scope Scope, Span Span, string? Part = null);
