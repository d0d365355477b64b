using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The common Python exceptions, which native functions throw or, far more cheaply, return.</summary>
internal static class ProgramErrors
{
    extension(in NativeCall call)
    {
        /// <summary>Completes the call with a TypeError.</summary>
        public Value TypeError(ErrorText message) => call.Raise(ErrorKind.TypeError, message);

        /// <summary>Completes the call with a ValueError.</summary>
        public Value ValueError(ErrorText message) => call.Raise(ErrorKind.ValueError, message);
    }

    extension(Value value)
    {
        /// <summary>How an error message names the value's type.</summary>
        [Bounded("It is the name of a class.")]
        public string TypeName => Classes.Of(value).FullName;
    }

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
