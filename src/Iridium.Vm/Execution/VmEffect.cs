namespace Iridium.Vm.Execution;

/// <summary>A side effect that a program requests. The machine records it, and the host performs it.</summary>
public abstract record VmEffect
{
    private VmEffect() { }

    /// <summary>Writes text to the output without adding a newline.</summary>
    public sealed record Print : VmEffect
    {
        /// <summary>Creates the effect for a text.</summary>
        public Print(string text) => Text = text;

        /// <summary>The text to write.</summary>
        public string Text { get; init; }

        /// <summary>Whether the text is for standard error, if the host separates the two streams.</summary>
        public bool IsError { get; init; }
    }

    /// <summary>
    /// Reports a record of Python's <c>logging</c> module, which the program has also printed. A host without a log
    /// ignores it.
    /// </summary>
    /// <param name="Level">Python's level, such as 30 for a warning.</param>
    /// <param name="Message">It has its traceback, if there is one, and is untrusted.</param>
    internal sealed record Log(int Level, string Logger, string Message) : VmEffect;
}
