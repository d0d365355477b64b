using Iridium.Palladium.Exchange;
using Iridium.Vm.Values;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>A request to a <see cref="DrivenProgram"/>, and its response once it has one.</summary>
internal sealed class DrivenRequest(string program, IRequest body, long sender, long number, long acknowledged)
{
    public Request Request { get; } =
        new(new ProgramId(ProgramId.DefaultTenant, program), body)
        {
            Sender = sender,
            Number = number,
            Acknowledged = acknowledged,
            Creation = body is Invoke ? Creation.FromDeployment : null,
        };

    public IResponse? Response { get; private set; }

    public Action<IResponse>? Completed { get; init; }

    /// <summary>The key by which a <see cref="GetResult"/> or a <see cref="CancelCall"/> names this call.</summary>
    public string Key => CallKey.Of(Request.Sender, Request.Number, null).ToString();

    public void Complete(IResponse response)
    {
        Response = response;
        Completed?.Invoke(response);
    }

    public override string ToString() =>
        Response switch
        {
            null => $"{Request.Body} to {Request.Program} has no response",
            Returned returned => $"{Read(returned.Value) ?? "None"}",
            Failed failed => $"{failed.Kind} {failed.Type}".TrimEnd(),
            _ => Response.GetType().Name,
        };

    private static object? Read(byte[] value) =>
        new ValueWriter(Naming.Default).Write<object?>(DataReader.ToValue(Heap.Unlimited(), value));
}
