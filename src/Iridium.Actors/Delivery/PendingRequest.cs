using Iridium.Actors.Protocol;

namespace Iridium.Actors.Delivery;

/// <summary>
/// A request from its submission to its final response. After submission only its <see cref="OutboxActor"/> changes it.
/// </summary>
internal sealed class PendingRequest(ProgramId program, IRequest body)
{
    private readonly TaskCompletionSource<IResponse> _completion = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    public ProgramId Program => program;

    public IRequest Body { get; set; } = body;

    public Creation? Creation { get; init; } = body is Invoke ? Creation.FromDeployment : null;

    /// <summary>The activation that numbers the request; null if the node does.</summary>
    public object? Owner { get; init; }

    public long Sender { get; set; }

    public long Number { get; set; }

    /// <summary>For an <see cref="Owner"/>'s request: its <see cref="Request.Acknowledged"/>.</summary>
    public long Acknowledged { get; init; }

    /// <summary>Whether <see cref="Busy"/> is final.</summary>
    public bool FailsWhenBusy { get; init; }

    /// <summary>Released with the final response.</summary>
    public IDisposable? Permit { get; set; }

    public Task<IResponse> Response => _completion.Task;

    /// <summary>Why the recipient last said that it was busy.</summary>
    public string? BusyReason { get; set; }

    public long Correlation { get; set; }

    public int Attempt { get; set; }

    /// <summary>When to transmit it again, in <see cref="Environment.TickCount64"/>.</summary>
    public long RetryAt { get; set; }

    public bool IsInFlight { get; set; }

    /// <summary>The instance that has accepted it; 0 until then.</summary>
    public long Instance { get; set; }

    public bool IsAccepted { get; set; }

    public Recipient? Recipient { get; set; }

    /// <summary>Null if it is not ordered.</summary>
    public Channel? Channel { get; set; }

    public LinkedListNode<PendingRequest>? InChannel { get; set; }

    public LinkedListNode<PendingRequest>? InUnaccepted { get; set; }

    /// <summary>Whether it changes the program, and so is deduplicated and kept in order.</summary>
    public bool IsOrdered => Body is Invoke or WriteLine;

    /// <summary>Whether another response follows <see cref="Accepted"/>.</summary>
    public bool AwaitsResult => Body is Invoke { Mode: CallMode.Call } or GetResult { Waits: true } or ReadUpdates;

    public CallKey Key => CallKey.Of(Sender, Number, (Body as Invoke)?.IdempotencyKey);

    public CallId CallId => new(Program.Name, Key.ToString());

    public void Complete(IResponse response)
    {
        Permit?.Dispose();
        _completion.TrySetResult(response);
    }
}
