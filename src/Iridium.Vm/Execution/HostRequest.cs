namespace Iridium.Vm.Execution;

/// <summary>The kinds of request that a program can make to its host.</summary>
public enum HostRequestKind
{
    /// <summary>
    /// A line of input. Reply with <see cref="HostReply.FromText"/> or <see cref="HostReply.EndOfInput"/>.
    /// </summary>
    Line = 0,

    /// <summary>
    /// The argument at <see cref="HostRequest.Index"/>. Reply with <see cref="HostReply.FromText"/> or
    /// <see cref="HostReply.EndOfInput"/>. Indexes from -1 downward request the host's environment variables, as
    /// <c>NAME=value</c>.
    /// </summary>
    Argument = 1,

    /// <summary>
    /// The time in milliseconds since 1970-01-01 UTC. Reply with <see cref="HostReply.FromTime"/>. If
    /// <see cref="HostRequest.Index"/> is 1, the program measures an interval: the reply may count from any fixed
    /// point, and should never decrease.
    /// </summary>
    Clock = 2,

    /// <summary>A random 32-bit integer. Reply with <see cref="HostReply.FromNumber"/>.</summary>
    Random = 3,

    /// <summary>
    /// A call of a host function, which only a program of version 2 can make.
    /// </summary>
    Function = 4,
}

/// <summary>The request of a machine that stopped with <see cref="Stop.Waiting"/>.</summary>
public readonly record struct HostRequest
{
    /// <summary>Creates a request.</summary>
    public HostRequest(HostRequestKind kind, int index, int bytes) => (Kind, Index, Bytes) = (kind, index, bytes);

    /// <summary>The kind of request.</summary>
    public HostRequestKind Kind { get; init; }

    /// <summary>
    /// For an argument, its index. For a line, 1 if the program wants the line ending. For the clock, 1 if it is the
    /// monotonic one. Otherwise 0.
    /// </summary>
    public int Index { get; init; }

    /// <summary>The maximum number of bytes that the program accepts. Longer text is truncated.</summary>
    public int Bytes { get; init; }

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

    /// <inheritdoc cref="End"/>
    public static HostReply EndOfInput => new End();

    /// <summary>Returns the reply for an argument, or for a line without its line ending.</summary>
    public static HostReply FromText(string text) => new Text(text);

    /// <summary>Returns the reply for the current time, in milliseconds since 1970-01-01 UTC.</summary>
    public static HostReply FromTime(double milliseconds) => new Milliseconds(milliseconds);

    /// <summary>Returns the reply for a random number.</summary>
    public static HostReply FromNumber(int number) => new Number(number);

    /// <summary>An argument, or a line without its line ending.</summary>
    internal sealed record Text(string Value) : HostReply
    {
        /// <summary>Whether the input ended before this line's line ending.</summary>
        public bool IsUnterminated { get; init; }
    }

    /// <summary>The end of the input, or an argument that does not exist.</summary>
    internal sealed record End : HostReply;

    /// <summary>The current time.</summary>
    /// <param name="Value">The milliseconds since 1970-01-01 UTC.</param>
    internal sealed record Milliseconds(double Value) : HostReply;

    /// <summary>A random number.</summary>
    /// <param name="Value">Any 32-bit integer.</param>
    internal sealed record Number(int Value) : HostReply;
}
