using Iridium.Palladium.Debugging;
using Iridium.Palladium.Exchange;

namespace Iridium.Runtime.Execution;

/// <summary>The call to a host function or another program that an effect makes.</summary>
/// <param name="Preview">The arguments as Python would print them, in parentheses.</param>
/// <param name="Number">That of the host call that waits for the result; 0 if none does.</param>
internal sealed record OutgoingCall(string Name, byte[] Arguments, string Preview, long Number)
{
    /// <summary>Describes a call that a copy has just made; null for any other effect.</summary>
    public static OutgoingCall? Of(ProgramRuntime copy, ProgramEffect effect)
    {
        CallPreview preview = copy.Current.Preview;
        long blocking = copy.Current.HostCalls + 1;
        if (effect is ProgramEffect.Send { Invoke: { Cancels: 0 } invoke } send)
        {
            long number = copy.Host.IsWaitingForReply(send.Number)
                ? blocking
                : copy.Host.Operations.FindByMessage(send.Number)?.Number ?? 0;
            string function = $"{send.Program}.{invoke.Function}";
            return new(function, invoke.Arguments, $"({preview.Arguments(invoke.Arguments)})", number);
        }
        if (effect is not ProgramEffect.CallHost { Number: > 0 } call)
            return null;
        if (copy.Host.Operations.Find(call.Number) is { Arguments: var given } awaited)
            return new(awaited.Function, given.ToByteArray(), $"({preview.Arguments(given.Memory)})", call.Number);
        (string name, byte[] arguments) =
            copy.Host.IsCallingHost && call.Number == blocking && copy.Current.Python.PendingCall is { } request
                ? (request[0].String!, DataWriter.TryToBytes(request[1]) ?? [])
                : ((call.Request as HostCallRequest.HostFunction)?.Name ?? "", []);
        string tuple = preview.Value(arguments);
        bool hasOneItem = tuple.EndsWith(",)", StringComparison.Ordinal);
        return new(name, arguments, hasOneItem ? $"{tuple[..^2]})" : tuple, call.Number);
    }
}
