using Iridium.Vm.Values;

namespace Iridium.Vm.Execution;

/// <summary>What a program may ask of its host.</summary>
public enum HostRequestKind
{
    /// <summary>A line of input: answer with <see cref="HostReply.Text"/> or <see cref="HostReply.End"/>.</summary>
    Line,

    /// <summary>
    /// Argument number <see cref="HostRequest.Index"/>: <see cref="HostReply.Text"/> or <see cref="HostReply.End"/>.
    /// From -1 downwards they are the environment variables that the host gives, as <c>NAME=value</c>.
    /// </summary>
    Argument,

    /// <summary>
    /// The time, in milliseconds since 1970-01-01 UTC: <see cref="HostReply.Milliseconds"/>. If <see cref="HostRequest.Index"/> is 1,
    /// the program measures an interval: the reply may count from any fixed point, and should never decrease.
    /// </summary>
    Clock,

    /// <summary>A random number, any i32: <see cref="HostReply.Number"/>.</summary>
    Random,

    /// <summary>
    /// What a function outside of the program gives: <see cref="HostRequest.Call"/> says which. Answer with
    /// <see cref="HostReply.Result"/> or <see cref="HostReply.Failure"/>.
    /// </summary>
    Function,
}

/// <summary>What a machine that stopped with <see cref="Stop.Waiting"/> asks of its host.</summary>
/// <param name="Kind">What is asked.</param>
/// <param name="Index">Which argument; 1 for a line that the program wants with its line end, and for the monotonic clock; 0 otherwise.</param>
/// <param name="Bytes">How many bytes of text the program can take; the rest is cut.</param>
public readonly record struct HostRequest(HostRequestKind Kind, int Index, int Bytes)
{
    /// <summary>For <see cref="HostRequestKind.Function"/>: a tuple of its name and its arguments. They belong to the program.</summary>
    public TupleObject? Call { get; init; }
}

/// <summary>
/// The host's answer to a <see cref="HostRequest"/>. A host that keeps its replies in order can replay the run
/// exactly.
/// </summary>
public abstract record HostReply
{
    private HostReply()
    {
    }

    /// <summary>A line without its line end, or an argument.</summary>
    public sealed record Text(string Value) : HostReply
    {
        /// <summary>The input has ended within this line.</summary>
        public bool IsUnterminated { get; init; }
    }

    /// <summary>There is no more input, or no such argument.</summary>
    public sealed record End : HostReply;

    public sealed record Milliseconds(double Value) : HostReply;

    public sealed record Number(int Value) : HostReply;

    /// <summary>What a function returned; it belongs to the program from now on.</summary>
    public sealed record Result(Value Value) : HostReply;

    /// <summary>The call of a function raises this.</summary>
    public sealed record Failure(ExceptionObject Exception) : HostReply;
}
