namespace Iridium.Vm.Values;

/// <summary>One frame of a traceback, ready for display.</summary>
/// <param name="Position">The source range that was executing.</param>
/// <param name="Function">The function's qualified name.</param>
/// <param name="Source">The source line, or an empty string if the image does not include it.</param>
internal sealed record TraceLine(string File, CodePosition Position, string Function, string Source);
