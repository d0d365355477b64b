using Akka.Actor;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Tenants;
using Iridium.Palladium.Exchange;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Performs one activation's host calls and its calls to other programs. Their outcomes go to its actor as messages.
/// </summary>
/// <remarks>
/// Every operation can be repeated by the next activation without taking effect twice, except a host function, which
/// gets an idempotency key.
/// </remarks>
internal sealed class HostCallRunner(
    Activation activation,
    HostFunctionCaller functions,
    ProgramOperations operations,
    Transmitter transmitter,
    ActivationSettings node,
    IActorRef actor
) : IDisposable
{
    /// <summary>Beside the host calls that tasks await, an upgrade can defer some, and one call can block.</summary>
    private const int MaxUnawaitedCalls = 2000;

    /// <summary>About what a call in flight takes apart from its arguments.</summary>
    private const int CallBytes = 1000;

    /// <summary>What an empty string takes in an array.</summary>
    private const int StringBytes = 32;

    private readonly Dictionary<long, int> _callBytes = [];
    private readonly CancellationTokenSource _stopped = new();
    private readonly RequestOwner _owner = new();
    private readonly Dictionary<long, PendingRequest> _messages = [];
    private readonly HashSet<long> _abandoned = [];
    private readonly Dictionary<long, (string Name, CancellationTokenSource Source)> _functions = [];
    private readonly Action<PendingRequest> _tellAccepted = request =>
        actor.Tell(
            new StepInput.MessageAccepted(request.Number, request.Instance, request.WakesCaller),
            ActorRefs.NoSender
        );
    private long _waitingResultBytes;
    private long _sentResultBytes;
    private long _latestMessage;
    private long _latestBeforeParking;

    /// <summary>The memory that the calls in flight hold in the node.</summary>
    public long Bytes { get; private set; }

    public bool IsInHostFunction => _functions.Count > 0;

    public long[] Running => [.. _callBytes.Keys];

    private ProgramId Id => activation.Id;

    /// <exception cref="InvalidOperationException">The program exceeds a limit that its runtime enforces.</exception>
    public void Start(ProgramEffect.CallHost call)
    {
        int maxCalls = node.Options.Limits.MaxHostCallsInFlight + MaxUnawaitedCalls;
        if (_callBytes.Count > maxCalls || !_callBytes.TryAdd(call.Number, SizeOf(call)))
            throw new InvalidOperationException("Its worker makes too many host calls, or one twice.");
        Hold(_callBytes[call.Number]);
        if (activation.Grants.Deny(call.Request, Id.Name) is { } denial)
        {
            HostResultData refusal = HostResultData.Error(GrantCheck.ErrorType, denial) with { WasRefused = true };
            actor.Tell(new StepInput.HostCallCompleted(call.Number, refusal));
            return;
        }
        Task<HostResultData> outcome = call.Request is HostCallRequest.HostFunction function
            ? CallAsync(function, call)
            : operations.PerformAsync(call, _stopped.Token);
        outcome.PipeTo(actor, success: result => new StepInput.HostCallCompleted(call.Number, result));
    }

    /// <summary>Signals a host function that the program no longer waits for it.</summary>
    public void Cancel(long number)
    {
        // Callbacks that host functions have registered must not run on the actor's thread.
        if (_functions.Remove(number, out (string, CancellationTokenSource Source) call))
            _ = call.Source.CancelAsync();
    }

    /// <summary>Says which outcome is still to arrive, apart from what the transmitter awaits; null if none.</summary>
    public string? FindWork()
    {
        if (_stopped.IsCancellationRequested)
            return null;
        if (_functions.Count > 0)
            return $"waits for the host function {_functions.Values.First().Name}(), which has not returned";
        bool isOutcomeNear =
            _callBytes.Count > (operations.IsInTransmitter ? 1 : 0)
            || _messages.Values.Any(request => request.IsCompleted);
        return isOutcomeNear ? "waits for an operation on another program" : null;
    }

    /// <summary>Notes that an outcome has reached the actor.</summary>
    public void Complete(StepInput input)
    {
        if (input is StepInput.HostCallCompleted call && _callBytes.Remove(call.Number, out int bytes))
        {
            Hold(-bytes);
            _functions.Remove(call.Number);
            activation.Gate?.NoteOutcome(call.Number);
        }
        long resultBytes = input switch
        {
            StepInput.HostCallCompleted { Result.Value: { } value } => value.Length,
            StepInput.MessageCompleted completed => ResultSize.Of(completed.Response),
            _ => 0,
        };
        _waitingResultBytes += resultBytes;
        Hold(resultBytes);
        if (input is StepInput.MessageCompleted message)
            Complete(message);
    }

    /// <param name="traceParent">Empty if the call that sends is not traced.</param>
    public void Send(ProgramEffect.Send send, string traceParent)
    {
        // A program that returns to a worker repeats its messages, which are still in flight or have their outcomes.
        if (send.Number <= _latestBeforeParking)
            return;
        _latestMessage = Math.Max(_latestMessage, send.Number);
        Invoke invoke = send.Invoke with
        {
            IsFromNamedProgram = activation.IsNamed,
            TraceParent = traceParent.Length > 0 ? traceParent : null,
        };
        if (_messages.ContainsKey(send.Number))
            throw new InvalidOperationException("Its worker sends a message twice.");
        Hold(SizeOf(invoke));
        var request = new PendingRequest(new ProgramId(Id.Tenant, send.Program), invoke)
        {
            Owner = _owner,
            Sender = activation.Record.Sender,
            Number = send.Number,
            Acknowledged = send.Acknowledged,
            Generation = operations.Generation,
            Addressee = send.Addressee,
            WhenAccepted = activation.IsNamed ? _tellAccepted : null,
            WhenHeld =
                activation.IsNamed && invoke is { Mode: CallMode.OneWay, Cancels: 0 }
                    ? reason => actor.Tell(new StepInput.MessagesHeld(send.Program, reason), ActorRefs.NoSender)
                    : null,
            WhenCompleted = response => actor.Tell(OutcomeOf(response), ActorRefs.NoSender),
        };
        _messages.Add(send.Number, request);
        if (activation.Grants.DenyCall(send.Program, Id.Name) is { } denial)
            request.Complete(new Failed(FailureKind.Raised, denial, GrantCheck.ErrorType));
        else
            transmitter.Submit(request);

        object OutcomeOf(IResponse response) =>
            response is Failed failed && IsHostFailure(failed)
                ? new Status.Failure(new NodeUnavailableException(failed.Message))
                : new StepInput.MessageCompleted(send.Number, response);
    }

    public void Park() => _latestBeforeParking = _latestMessage;

    /// <inheritdoc cref="IActivationHost.AskAgain"/>
    public void AskAgain(long number)
    {
        if (_messages.TryGetValue(number, out PendingRequest? request))
            transmitter.AskAgain(request);
    }

    /// <summary>Notes that a step takes the outcomes that have arrived so far.</summary>
    public void NoteStepSent()
    {
        _sentResultBytes += _waitingResultBytes;
        _waitingResultBytes = 0;
    }

    /// <summary>Notes that the worker has those outcomes now.</summary>
    public void NoteStepAnswered()
    {
        Hold(-_sentResultBytes);
        _sentResultBytes = 0;
    }

    /// <param name="isWithdrawn">Whether the call need not be delivered any more.</param>
    public void Abandon(long number, bool isWithdrawn)
    {
        if (!_messages.TryGetValue(number, out PendingRequest? request))
            return;
        bool isFirstTime = _abandoned.Add(number);
        if (isFirstTime && isWithdrawn)
            transmitter.Withdraw(request);
        else if (isFirstTime)
            transmitter.Detach(request);
    }

    private void Complete(StepInput.MessageCompleted completed)
    {
        _abandoned.Remove(completed.Number);
        _messages.Remove(completed.Number, out PendingRequest? request);
        if (request?.Body is Invoke sent)
            Hold(-SizeOf(sent));
        if (
            request?.Body is not Invoke { Mode: CallMode.OneWay, Cancels: 0 }
            || completed.Response is not Failed failure
        )
            return;
        string reason = Log.Escape(failure.Message);
        if (activation.Tenant.Log.Admits(node.Logger, Id.Tenant, reason))
            node.Logger.SendDropped(Id.Tenant, Id.Name, request.Program.Name, reason);
    }

    public void Dispose()
    {
        if (_stopped.IsCancellationRequested)
            return;
        Hold(-Bytes);
        _ = _stopped.CancelAsync();
        operations.Release();
        foreach (long number in _functions.Keys.ToArray())
            Cancel(number);
        // The newest first: withdrawing an older request would let a newer one overtake it.
        foreach (PendingRequest request in _messages.Values.OrderByDescending(request => request.Number))
            transmitter.Withdraw(request);
        _messages.Clear();
    }

    private Task<HostResultData> CallAsync(HostCallRequest.HostFunction function, ProgramEffect.CallHost call)
    {
        var cancellation = new CancellationTokenSource();
        _functions[call.Number] = (function.Name, cancellation);
        return functions.CallAsync(activation, function, call, cancellation.Token);
    }

    /// <summary>
    /// Returns whether a response says more about the cluster than about the call, and so must not become the program's
    /// input.
    /// </summary>
    private bool IsHostFailure(Failed failed) =>
        failed.Kind == FailureKind.NodeUnavailable
        || (failed.Kind == FailureKind.StoreUnavailable && activation.IsNamed);

    /// <exception cref="InvalidOperationException">The node holds too much for the tenant.</exception>
    private void Hold(long bytes)
    {
        if (bytes == 0 || _stopped.IsCancellationRequested)
            return;
        Bytes += bytes;
        bool fits = activation.Tenant.Hold(bytes);
        if (!fits && bytes > 0)
            throw new InvalidOperationException("Its tenant's calls in flight hold too much memory (MaxMemoryBytes).");
    }

    /// <summary>A worker chooses the size of each of these parts.</summary>
    private static long SizeOf(Invoke call) =>
        CallBytes
        + call.Arguments.Length
        + (call.KeptKeys?.Length ?? 0)
        + (call.Chain?.Sum(name => StringBytes + sizeof(char) * (long)name.Length) ?? 0);

    private static int SizeOf(ProgramEffect.CallHost call) =>
        CallBytes
        + (call.Image?.Length ?? 0)
        + call.Request switch
        {
            HostCallRequest.HostFunction function => function.Arguments.Length
                + (function.Target?.Length ?? 0)
                + sizeof(char) * (function.Signature?.Length ?? 0),
            HostCallRequest.Publish publish => publish.Data.Length,
            HostCallRequest.Link link => link.Arguments.Length
                + sizeof(char) * (link.Page.Title.Length + link.Page.Text.Length + link.Page.Button.Length),
            HostCallRequest.Watch watch => watch.Arguments.Length,
            _ => 0,
        };
}
