using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Names;

/// <summary>A use of a feature that the VM does not support, with an alternative.</summary>
internal sealed record UnsupportedUse(string What, string Instead, Scope Scope, Span Span);
