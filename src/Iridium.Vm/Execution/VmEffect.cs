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
    public sealed record Log : VmEffect
    {
        /// <summary>Creates the effect for a log record.</summary>
        public Log(int level, string logger, string message) => (Level, Logger, Message) = (level, logger, message);

        /// <summary>Python's level, such as 30 for a warning.</summary>
        public int Level { get; init; }

        /// <summary>The name of the Python logger.</summary>
        public string Logger { get; init; }

        /// <summary>The message, with its traceback if it has one. It is untrusted.</summary>
        public string Message { get; init; }
    }
}
