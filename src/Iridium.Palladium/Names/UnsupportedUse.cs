using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Names;

/// <summary>A place where a program does what the machine would refuse, and the way out.</summary>
internal sealed record UnsupportedUse(string What, string Instead, Scope Scope, Span Span);
