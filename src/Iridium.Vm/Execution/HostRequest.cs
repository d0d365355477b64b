namespace Iridium.Vm.Execution;

/// <summary>The kinds of request that a program can make to its host.</summary>
public enum HostRequestKind
{
    /// <summary>A line of input. Reply with <see cref="HostReply.Text"/> or <see cref="HostReply.End"/>.</summary>
    Line,

    /// <summary>
    /// The argument at <see cref="HostRequest.Index"/>. Reply with <see cref="HostReply.Text"/> or
    /// <see cref="HostReply.End"/>. Indexes from -1 downward request the host's environment variables, as
    /// <c>NAME=value</c>.
    /// </summary>
    Argument,

    /// <summary>
    /// The time in milliseconds since 1970-01-01 UTC. Reply with <see cref="HostReply.Milliseconds"/>. If
    /// <see cref="HostRequest.Index"/> is 1, the program measures an interval: the reply may count from any fixed
    /// point, and should never decrease.
    /// </summary>
    Clock,

    /// <summary>A random 32-bit integer. Reply with <see cref="HostReply.Number"/>.</summary>
    Random,

    /// <summary>
    /// A call of a host function, which only a program of version 2 can make.
    /// </summary>
    Function,
}

/// <summary>The request of a machine that stopped with <see cref="Stop.Waiting"/>.</summary>
/// <param name="Kind">The kind of request.</param>
/// <param name="Index">
/// For an argument, its index. For a line, 1 if the program wants the line ending. For the clock, 1 if it is the
/// monotonic one. Otherwise 0.
/// </param>
/// <param name="Bytes">The maximum number of bytes that the program accepts. Longer text is truncated.</param>
public readonly record struct HostRequest(HostRequestKind Kind, int Index, int Bytes)
{
    /// <summary>
    /// For <see cref="HostRequestKind.Function"/>, the function and its arguments, as values of the program.
    /// </summary>
    internal object? Payload { get; init; }
}

/// <summary>
/// The host's reply to a <see cref="HostRequest"/>. A host that records its replies in order can replay the run
/// exactly.
/// </summary>
public abstract record HostReply
{
    private protected HostReply() { }

    /// <summary>An argument, or a line without its line ending.</summary>
    /// <param name="Value">The text.</param>
    public sealed record Text(string Value) : HostReply
    {
        /// <summary>Whether the input ended before this line's line ending.</summary>
        public bool IsUnterminated { get; init; }
    }

    /// <summary>The end of the input, or an argument that does not exist.</summary>
    public sealed record End : HostReply;

    /// <summary>The current time.</summary>
    /// <param name="Value">The milliseconds since 1970-01-01 UTC.</param>
    public sealed record Milliseconds(double Value) : HostReply;

    /// <summary>A random number.</summary>
    /// <param name="Value">Any 32-bit integer.</param>
    public sealed record Number(int Value) : HostReply;
}
