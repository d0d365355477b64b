namespace Iridium.Vm.Execution;

/// <summary>A side effect that a program requests. The machine records it, and the host performs it.</summary>
public abstract record VmEffect
{
    private VmEffect() { }

    /// <summary>Writes text to the output without adding a newline.</summary>
    /// <param name="Text">The text to write.</param>
    public sealed record Print(string Text) : VmEffect
    {
        /// <summary>Whether the text is for standard error, if the host separates the two streams.</summary>
        public bool IsError { get; init; }
    }

    /// <summary>
    /// Reports a record of Python's <c>logging</c> module, which the program has also printed. A host without a log
    /// ignores it.
    /// </summary>
    /// <param name="Level">Python's level, such as 30 for a warning.</param>
    /// <param name="Logger">The name of the Python logger.</param>
    /// <param name="Message">The message, with its traceback if it has one. It is untrusted.</param>
    public sealed record Log(int Level, string Logger, string Message) : VmEffect;
}
