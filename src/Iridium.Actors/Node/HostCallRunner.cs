using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Threading.RateLimiting;
using Akka.Actor;
using Iridium.Actors.Delivery;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;

namespace Iridium.Actors.Node;

/// <summary>
/// Performs one activation's host calls and its calls to other programs. Their outcomes go to its actor as messages.
/// </summary>
/// <remarks>
/// Every operation can be repeated by the next activation without taking effect twice, except a host function, which
/// gets an idempotency key.
/// </remarks>
internal sealed class HostCallRunner(Activation activation, NodeServices node, IActorRef actor) : IDisposable
{
    /// <summary>Beside the host calls that tasks await, an upgrade can defer some, and one call can block.</summary>
    private const int MaxUnawaitedCalls = 2000;

    /// <summary>About what a call in flight takes apart from its arguments.</summary>
    private const int CallBytes = 1000;

    private readonly Dictionary<long, int> _callBytes = [];
    private readonly int _heapBytes = activation.Tenant.ProgramLimits.HeapBytes;
    private readonly long? _generation = activation.Template.IsDurable ? node.Session.Generation : null;
    private readonly CancellationTokenSource _stopped = new();
    private readonly Dictionary<long, PendingRequest> _messages = [];
    private readonly Dictionary<long, PendingRequest> _denied = [];
    private readonly HashSet<long> _abandoned = [];
    private readonly Dictionary<long, CancellationTokenSource> _functions = [];
    private readonly Dictionary<ModuleKey, StoredModule> _heldModules = [];
    private SourceHold? _hold;
    private long _waitingResultBytes;
    private long _sentResultBytes;

    /// <param name="Generation">A store that has gone back in time may have lost the template.</param>
    public sealed record ModuleKey(
        string Image,
        string Grants,
        long Generation,
        string Tenant,
        string Module,
        bool IsDurable,
        string Deployment,
        int Version
    );

    /// <param name="Generation">The catalog's at the time. A deletion since then may have removed the blobs.</param>
    public sealed record StoredModule(Creation Creation, long StoredAt, (long, long) Generation);

    /// <summary>The memory that the calls in flight hold in the node.</summary>
    public long Bytes { get; private set; }

    private ProgramId Id => activation.Id;

    /// <exception cref="InvalidOperationException">The program exceeds a limit that its runtime enforces.</exception>
    public void Start(StepEffect.CallHost call)
    {
        if (
            _callBytes.Count > node.Options.Limits.MaxHostCallsInFlight + MaxUnawaitedCalls
            || !_callBytes.TryAdd(call.Number, SizeOf(call))
        )
            throw new InvalidOperationException("Its worker makes too many host calls, or one twice.");
        Hold(_callBytes[call.Number]);
        if (activation.Grants.Deny(call.Request, Id.Name) is { } denial)
        {
            actor.Tell(
                new StepInput.HostCallCompleted(call.Number, HostResultData.Error(GrantCheck.ErrorType, denial))
            );
            return;
        }
        CancellationToken stopped = _stopped.Token;
        var code = new StoredVersion(activation.Template, activation.Image);
        if (call.Request is HostCallRequest.Start && activation.Template.Deployment.Length == 0)
            _hold ??= new SourceHold(Id.Tenant, node.Session);
        Task<HostResultData> outcome = call.Request is HostCallRequest.HostFunction function
            ? CallFunctionAsync(function, call, (_functions[call.Number] = new CancellationTokenSource()).Token)
            : Task.Run(() => PerformAsync(call, code, stopped), CancellationToken.None);
        outcome.PipeTo(actor, success: result => new StepInput.HostCallCompleted(call.Number, result));
    }

    /// <summary>Signals a host function that the program no longer waits for it.</summary>
    public void Cancel(long number)
    {
        // Callbacks that host functions have registered must not run on the actor's thread.
        if (_functions.Remove(number, out CancellationTokenSource? call))
            _ = call.CancelAsync();
    }

    /// <summary>Notes that an outcome has reached the actor.</summary>
    /// <returns>The failure of a send that could not be delivered; otherwise null.</returns>
    public ProgramFailure? Complete(StepInput input)
    {
        if (input is StepInput.HostCallCompleted call && _callBytes.Remove(call.Number, out int bytes))
        {
            Hold(-bytes);
            _functions.Remove(call.Number);
        }
        long resultBytes = input switch
        {
            StepInput.HostCallCompleted { Result.Value: { } value } => value.Length,
            StepInput.MessageCompleted { Response: Returned returned } => returned.Value.Length,
            StepInput.MessageCompleted { Response: Failed failed } => sizeof(char)
                * ((long)failed.Message.Length + failed.Type.Length + failed.Traceback.Length)
                + (failed.Exception?.Length ?? 0),
            _ => 0,
        };
        _waitingResultBytes += resultBytes;
        Hold(resultBytes);
        return input is StepInput.MessageCompleted message ? Complete(message) : null;
    }

    /// <param name="traceParent">Empty if the call that sends is not traced.</param>
    public void Send(StepEffect.Send send, string traceParent)
    {
        Invoke invoke = send.Invoke with
        {
            IsFromNamedProgram = Id.Node is null,
            TraceParent = traceParent.Length > 0 ? traceParent : null,
        };
        if (_messages.ContainsKey(send.Number))
            throw new InvalidOperationException("Its worker sends a message twice.");
        Hold(CallBytes + invoke.Arguments.Length);
        var request = new PendingRequest(new ProgramId(Id.Tenant, send.Program), invoke)
        {
            Owner = this,
            Sender = activation.Record.Sender,
            Number = send.Number,
            Acknowledged = send.Acknowledged,
            Generation = _generation,
        };
        if (activation.Grants.DenyCall(send.Program, Id.Name) is { } denial)
        {
            _denied.Add(send.Number, request);
            actor.Tell(
                new StepInput.MessageCompleted(
                    send.Number,
                    new Failed(FailureKind.Raised, denial, GrantCheck.ErrorType)
                )
            );
            return;
        }
        _messages.Add(send.Number, node.Outbox.Submit(request));
        request.Response.PipeTo(actor, success: response =>
            response is Failed failed && IsHostFailure(failed)
                ? new Status.Failure(new NodeUnavailableException(failed.Message))
                : new StepInput.MessageCompleted(send.Number, response)
        );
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
            node.Outbox.Withdraw(request);
        else if (isFirstTime)
            node.Outbox.Detach(request);
    }

    /// <returns>
    /// The failure of a send whose recipient does not exist, or that is not granted; otherwise null. A send to a
    /// program that has ended is dropped.
    /// </returns>
    private ProgramFailure? Complete(StepInput.MessageCompleted completed)
    {
        _abandoned.Remove(completed.Number);
        if (!_messages.Remove(completed.Number, out PendingRequest? request))
            _denied.Remove(completed.Number, out request);
        if (request?.Body is Invoke sent)
            Hold(-CallBytes - sent.Arguments.Length);
        if (
            request?.Body is not Invoke { Mode: CallMode.OneWay, Cancels: 0 } send
            || completed.Response is not Failed { Kind: not FailureKind.Ended } failure
        )
            return null;
        string reason = Log.Escape(failure.Message);
        if (activation.Tenant.Log.Admits(node.Logger, Id.Tenant, reason))
            node.Logger.SendDropped(Id.Tenant, Id.Name, request.Program.Name, reason);
        return new ProgramFailure(
            node.Clock.Now,
            "",
            "Undelivered",
            $"The call of {send.Function}() that it sent was not delivered. {failure.Message}",
            ""
        );
    }

    public void Dispose()
    {
        if (_stopped.IsCancellationRequested)
            return;
        Hold(-Bytes);
        _ = _stopped.CancelAsync();
        _ = _hold?.ReleaseAsync();
        foreach (long number in _functions.Keys.ToArray())
            Cancel(number);
        // The newest first: withdrawing an older request would let a newer one overtake it.
        foreach (PendingRequest request in _messages.Values.OrderByDescending(request => request.Number))
            node.Outbox.Withdraw(request);
        _messages.Clear();
    }

    /// <summary>
    /// Returns whether a response says more about the cluster than about the call, and so must not become the program's
    /// input.
    /// </summary>
    private bool IsHostFailure(Failed failed) =>
        failed.Kind == FailureKind.NodeUnavailable
        || (failed.Kind == FailureKind.StoreUnavailable && activation.Template.IsDurable);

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

    private static int SizeOf(StepEffect.CallHost call) =>
        CallBytes
        + (call.Image?.Length ?? 0)
        + call.Request switch
        {
            HostCallRequest.HostFunction function => function.Arguments.Length + (function.Target?.Length ?? 0),
            HostCallRequest.Watch watch => watch.Arguments.Length,
            _ => 0,
        };

    /// <summary>Derives a host call's idempotency key.</summary>
    /// <remarks>
    /// A worker or a forged archive can choose the cause. The key is a hash of the cause and the tenant, so no choice
    /// leads to another tenant's key.
    /// </remarks>
    private IdempotencyKey KeyOf(Guid cause)
    {
        byte[] hash = SHA256.HashData([.. cause.ToByteArray(), .. Encoding.UTF8.GetBytes(Id.Tenant)]);
        return new IdempotencyKey(new Guid(hash.AsSpan(0, 16))) { Tenant = Id.Tenant };
    }

    private async Task<HostResultData> CallFunctionAsync(
        HostCallRequest.HostFunction function,
        StepEffect.CallHost effect,
        CancellationToken cancelled
    )
    {
        Task running = Task.CompletedTask;
        var ledger = new HostCallLedger(activation, effect, function, node.Ledger, cancelled);
        var context = new HostCallContext(KeyOf(effect.Cause))
        {
            Ledger = ledger,
            Program = Id.Name,
            CallNumber = effect.Number,
            ProgramKey = effect.Cause,
            Caller = activation.Grants,
            IsFromSharedWorker = activation.IsInSharedWorker,
            Started = call => running = call,
        };
        long began = Stopwatch.GetTimestamp();
        using Activity? span = Telemetry.StartHostCall(Id, function.Name, effect.TraceParent);
        HostResultData result;
        RateLimitLease? permit = null;
        try
        {
            permit = await activation.Tenant.HostCalls.AcquireAsync(1, cancelled).ConfigureAwait(false);
            HostFunctions host = await node.Hosts.GetAsync(activation.Tenant).ConfigureAwait(false);
            result = await ledger
                .RunAsync(host, _heapBytes, () => HostCalls.CallAsync(host, function, context, _heapBytes, cancelled))
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancelled.IsCancellationRequested)
        {
            // The runtime no longer waits for this number, and ignores the result.
            result = HostResultData.Cancelled;
        }
        finally
        {
            _ = ReleaseAfterAsync(running, permit);
        }
        Telemetry.EndHostCall(span, Id.Tenant, function.Name, began, result.Type);
        return result;
    }

    /// <summary>
    /// Keeps a permit while its function runs on after a cancellation. Otherwise a program could start any number of
    /// threads by abandoning its calls. A function that hangs does not keep the permit for good.
    /// </summary>
    private async Task ReleaseAfterAsync(Task running, RateLimitLease? permit)
    {
        await running
            .WaitAsync(node.Options.Limits.HostCallTimeout, node.Environment.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        permit?.Dispose();
    }

    private async Task<HostResultData> PerformAsync(
        StepEffect.CallHost call,
        StoredVersion code,
        CancellationToken stopped
    )
    {
        while (true)
        {
            try
            {
                return await (
                    call.Request switch
                    {
                        HostCallRequest.Start start => StartAsync(start, call, code, stopped),
                        HostCallRequest.Find find => FindAsync(find.Program),
                        HostCallRequest.Watch watch => WatchAsync(watch, call),
                        HostCallRequest.End end => EndAsync(end, call.Cause, stopped),
                        _ => throw new InvalidOperationException(
                            $"{call.Request} is not performed outside the runtime."
                        ),
                    }
                ).ConfigureAwait(false);
            }
            catch (ArgumentException invalid)
            {
                return HostResultData.Error("ValueError", invalid.Message);
            }
            catch (QuotaExceededException exceeded)
            {
                return HostResultData.LimitExceeded(exceeded.Message);
            }
            // An outage of the store is never a durable program's result.
            catch (IridiumException outage)
                when (activation.Template.IsDurable
                    && (
                        outage is StoreUnavailableException
                        || (outage is IridiumTimeoutException && node.Session.Problem is not null)
                    )
                )
            {
                await node.Session.PauseAsync(stopped).ConfigureAwait(false);
            }
            catch (IridiumException failure) when (failure is not NodeUnavailableException)
            {
                return HostResultData.Error(
                    failure is IridiumTimeoutException ? "TimeoutError" : "RuntimeError",
                    failure.Message
                );
            }
        }
    }

    private async Task<HostResultData> StartAsync(
        HostCallRequest.Start start,
        StepEffect.CallHost call,
        StoredVersion code,
        CancellationToken stopped
    )
    {
        string name = start.Name.Length > 0 ? start.Name : $"{start.Module}-{call.Cause.ToString("N")[..20]}";
        Names.ValidateDeployment(name, null!);
        if (start.Node.Length > 0 && node.Membership.View.Find(start.Node) is null)
            return HostResultData.Error("RuntimeError", $"{name} was not started: there is no node {start.Node}");
        _hold?.BeginStart();
        Creation creation = await StoreModuleAsync(start, call, code).ConfigureAwait(false);
        var request = new PendingRequest(new ProgramId(Id.Tenant, name), new Invoke("", [], CallMode.Call))
        {
            Generation = _generation,
            Creation = creation with { Node = start.Node.Length > 0 ? start.Node : null },
        };
        // The wait is bounded even for a durable program, because the new program's top-level code could call back.
        IResponse response = await SendAsync(request, node.Options.Limits.CallTimeout, stopped).ConfigureAwait(false);
        _hold?.EndStart();
        return response is Failed failure
            ? HostResultData.Error(
                failure.Kind == FailureKind.Rejected ? "ValueError" : "RuntimeError",
                $"{name} was not started: {failure.Message}"
            )
            : HostResultData.OfProgram(name);
    }

    /// <summary>
    /// Stores the template of a started module. It is stored again after an hour, which keeps it from being swept.
    /// </summary>
    private async Task<Creation> StoreModuleAsync(
        HostCallRequest.Start start,
        StepEffect.CallHost call,
        StoredVersion code
    )
    {
        Template parent = code.Template;
        Blob image = code.Image ?? Blob.Of(call.Image);
        Dictionary<ModuleKey, StoredModule> known = _hold is null
            ? node.StartedModules.GetOrCreateValue(image)
            : _heldModules;
        var key = new ModuleKey(
            image.Hash,
            parent.Grants,
            node.Session.Generation,
            Id.Tenant,
            start.Module,
            start.IsDurable,
            parent.Deployment,
            parent.Version
        );
        (long, long) generation = node.Catalog.Generation;
        lock (known)
        {
            if (
                known.TryGetValue(key, out StoredModule? stored)
                && stored.Generation == generation
                && node.Environment.Milliseconds - stored.StoredAt < TimeSpan.MillisecondsPerHour
            )
                return stored.Creation;
        }
        var template = Template.For(call.Module!, image.Hash, $"{start.Module}.py", ProgramKind.Service, start.Module);
        (template.IsDurable, template.Deployment, template.Version) = (
            start.IsDurable,
            parent.Deployment,
            parent.Version
        );
        template.Grants = parent.Grants;
        BlobOwner owner = _hold?.Owner ?? new BlobOwner(Id.Tenant, parent.Deployment);
        var creation = new Creation(
            (
                await node
                    .Catalog.PutAsync(owner with { RequiresTenant = Id.Node is null }, template, image.Bytes)
                    .ConfigureAwait(false)
            ).Hex,
            null,
            template.SourceHash
        )
        {
            Lineage = template.Deployment.Length > 0 ? template.Lineage : null,
        };
        lock (known)
            known[key] = new StoredModule(creation, node.Environment.Milliseconds, generation);
        return creation;
    }

    private async Task<HostResultData> FindAsync(string name)
    {
        ProgramId program;
        try
        {
            program = ProgramId.Parse(Id.Tenant, name);
        }
        catch (ArgumentException)
        {
            return HostResultData.None;
        }
        IProgramStore store = await node.Session.GetAsync().ConfigureAwait(false);
        return
            await store.FindProgramAsync(program).ConfigureAwait(false) is { State.Status: < ProgramStatus.Completed }
            ? HostResultData.OfProgram(name)
            : HostResultData.None;
    }

    private async Task<HostResultData> WatchAsync(HostCallRequest.Watch watch, StepEffect.CallHost call)
    {
        Names.ValidateNonEmpty(watch.Function, null!, "function's name");
        ProgramId target = ProgramId.Parse(Id.Tenant, watch.Program ?? Id.Name);
        IProgramStore store = await node.Session.GetAsync().ConfigureAwait(false);
        await store
            .AddWatchAsync(
                new WatchRecord(
                    WatchRecord.KeyOf(Id.Tenant, $"watch-{activation.Record.Sender:x}-{call.Number:x8}-{call.Cause:N}"),
                    ProgramId.Parse(Id.Tenant, watch.Watched),
                    target.Name,
                    watch.Function,
                    watch.Arguments
                ),
                Id.Node is null ? activation.Record.Instance : null,
                activation.Tenant.Limits.MaxStoredBytes
            )
            .ConfigureAwait(false);
        node.Watches.Nudge(Id.Tenant);
        return HostResultData.None;
    }

    private async Task<HostResultData> EndAsync(HostCallRequest.End end, Guid cause, CancellationToken stopped)
    {
        var terminate = new Terminate { Graceful = new GracefulEnd(cause, end.FreesName, end.Waits) };
        var request = new PendingRequest(ProgramId.Parse(Id.Tenant, end.Program), terminate)
        {
            Generation = _generation,
        };
        if (
            await SendAsync(request, node.Options.Limits.CallTimeout, stopped).ConfigureAwait(false) is Failed
            {
                Kind: FailureKind.Faulted
            } faulted
        )
            return HostResultData.Error("RuntimeError", faulted.Message);
        // Watchers are notified of the end before anything that this program does next.
        await node.Watches.DeliverAsync(Id.Tenant).ConfigureAwait(false);
        return HostResultData.None;
    }

    private async Task<IResponse> SendAsync(PendingRequest request, TimeSpan timeout, CancellationToken stopped) =>
        await node.Outbox.SendAsync(request, timeout, stopped).ConfigureAwait(false) switch
        {
            Failed { Kind: FailureKind.NodeUnavailable } stopping => throw new NodeUnavailableException(
                stopping.Message
            ),
            Failed { Kind: FailureKind.StoreUnavailable } outage => throw new StoreUnavailableException(outage.Message),
            var response => response,
        };
}
