namespace Iridium.Vm.Values;

/// <summary>
/// Carries a Python exception out of deeply nested native code on rare paths. The VM catches it and raises the Python
/// exception. For common errors use <see cref="NativeCall.Raise(ErrorKind, string)"/>, which is about a hundred times
/// cheaper.
/// </summary>
public sealed class ProgramError(ExceptionObject exception) : Exception
{
    public ProgramError(ErrorKind kind, string message)
        : this(new ExceptionObject(Classes.Of(kind), message))
    {
    }

    /// <inheritdoc cref="ExceptionObject.OutOfMemory"/>
    public static ProgramError OutOfMemory() => new(ExceptionObject.OutOfMemory());

    /// <summary>The exception that the program sees.</summary>
    public ExceptionObject Raised { get; } = exception;

    /// <summary>
    /// The position of a rejected argument, and the type that one of its special methods could convert it to.
    /// </summary>
    internal (int Place, ClassObject Type)? Conversion { get; init; }

    /// <summary>A value that was rejected because it is not an integer. If it has <c>__index__</c>, the call is repeated.</summary>
    internal Value NonInteger { get; init; }

    public override string Message => Raised.ToString();
}
