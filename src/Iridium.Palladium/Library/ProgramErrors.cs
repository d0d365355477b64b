using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Exceptions of the program that many natives throw from deep within.</summary>
internal static class ProgramErrors
{
    public static ProgramError Memory() => new(ExceptionObject.OutOfMemory());

    public static ProgramError Type(string message) => new(ErrorKind.TypeError, message);

    public static ProgramError Value(string message) => new(ErrorKind.ValueError, message);

    public static ProgramError Overflow(string message) => new(ErrorKind.OverflowError, message);
}
