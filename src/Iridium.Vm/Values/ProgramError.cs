namespace Iridium.Vm.Values;

/// <summary>
/// A Python exception thrown as a .NET exception, for example when a value cannot be serialized. If a native function
/// throws it, the VM catches it and raises the Python exception.
/// </summary>
/// <remarks>
/// For common errors, native functions use <c>NativeCall.Raise</c>, which is about a hundred times cheaper.
/// </remarks>
internal sealed class ProgramError : Exception
{
    internal ProgramError(ExceptionObject exception) => Raised = exception;

    internal ProgramError(ErrorKind kind, ErrorText message)
        : this(new ExceptionObject(Classes.Of(kind), message.ToString())) { }

    /// <summary>The exception that the program sees.</summary>
    internal ExceptionObject Raised { get; }

    /// <summary>
    /// The position of a rejected argument, and the type that one of its special methods could convert it to.
    /// </summary>
    internal (int Place, ClassObject Type)? Conversion { get; init; }

    /// <summary>
    /// A value that was rejected because it is not an integer. If it has <c>__index__</c>, the call is repeated.
    /// </summary>
    internal Value NonInteger { get; init; }

    /// <summary>The Python exception's type and message.</summary>
    public override string Message => Raised.ToString();
}
