using Iridium.Vm.Execution;

namespace Iridium.Vm.Values;

/// <summary>The host's reply to a <see cref="HostRequestKind.Function"/>.</summary>
internal abstract record FunctionReply : HostReply
{
    /// <summary>The result of a host function.</summary>
    /// <param name="Value">The result. The program takes ownership of it.</param>
    internal sealed record Result(Value Value) : FunctionReply;

    /// <summary>The failure of a host function.</summary>
    /// <param name="Exception">The exception to raise in the program.</param>
    internal sealed record Failure(ExceptionObject Exception) : FunctionReply;
}
