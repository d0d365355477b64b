using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Creates the common Python exceptions that native functions throw.</summary>
internal static class ProgramErrors
{
    public static ProgramError Memory() => new(ExceptionObject.OutOfMemory());

    public static ProgramError Type(string message) => new(ErrorKind.TypeError, message);

    public static ProgramError Value(string message) => new(ErrorKind.ValueError, message);

    public static ProgramError Overflow(string message) => new(ErrorKind.OverflowError, message);
}
