using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>A program that was called has ended, or was lost with its node. Whether it did what was asked is not
/// known.</summary>
public sealed class ProgramEndedException(string message) : PythonException(message);
