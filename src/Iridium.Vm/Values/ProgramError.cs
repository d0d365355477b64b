namespace Iridium.Vm.Values;

/// <summary>
/// An exception of the program, thrown by deep native code on rare paths; the machine turns it into the Python exception.
/// What programs meet often is raised with <see cref="NativeCall.Raise(ErrorKind, string)"/>, which costs a hundredth.
/// </summary>
public sealed class ProgramError(ExceptionObject exception) : Exception
{
    /// <summary>What it costs: an exception of .NET takes as long as hundreds of instructions.</summary>
    internal const int Fuel = 300;

    public ProgramError(ErrorKind kind, string message)
        : this(new ExceptionObject(Classes.Of(kind), message))
    {
    }

    /// <summary>What the program will see.</summary>
    public ExceptionObject Raised { get; } = exception;

    /// <summary>An argument that was refused, and the type that a method of its own can make of it.</summary>
    internal (int Place, ClassObject Type)? Conversion { get; init; }

    public override string Message => Raised.ToString();
}
