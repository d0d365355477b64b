namespace Iridium.Vm.Values;

/// <summary>The common Python exceptions, to throw. A native call can return them, far more cheaply.</summary>
internal static class ProgramErrors
{
    public static ProgramError Memory() => new(ExceptionObject.OutOfMemory());

    public static ProgramError Type(ErrorText message) => new(ErrorKind.TypeError, message);

    /// <summary>
    /// A TypeError, unless the value is an argument with <c>__index__</c>: then the call is repeated with its result.
    /// </summary>
    public static ProgramError NotAnInteger(Value value, string? message = null) =>
        new(ErrorKind.TypeError, message ?? $"'{value.TypeName}' object cannot be interpreted as an integer")
        {
            NonInteger = value,
        };

    public static ProgramError Value(ErrorText message) => new(ErrorKind.ValueError, message);

    public static ProgramError Overflow(ErrorText message) => new(ErrorKind.OverflowError, message);
}
