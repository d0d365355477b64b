using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Links;
using Iridium.Palladium.Exchange;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Starts, finds, watches and ends other programs for one activation. The next activation can repeat each operation
/// without its taking effect twice.
/// </summary>
/// <param name="submitted">Called when <see cref="IsInTransmitter"/> has become true.</param>
internal sealed class ProgramOperations(
    Activation activation,
    ModuleTemplates modules,
    ClusterMembership membership,
    StoreSession session,
    Transmitter transmitter,
    InboxDelivery inbox,
    EventPublisher events,
    LinkIssuer links,
    ClusterClock clock,
    LimitOptions limits,
    Action submitted
)
{
    private SourceHold? _hold;
    private volatile PendingRequest? _request;

    /// <summary>Whether the latest operation waits for a program to start or end, which can take timers.</summary>
    public bool IsInTransmitter => _request is { IsCompleted: false };

    /// <summary>The history of the store that the program acts in; null for an unnamed script.</summary>
    public long? Generation { get; } = activation.IsNamed ? session.Generation : null;

    private ProgramId Id => activation.Id;

    /// <summary>Call this on the actor's thread. The operation itself runs on the pool.</summary>
    public Task<HostResultData> PerformAsync(ProgramEffect.CallHost call, CancellationToken stopped)
    {
        if (call.Request is HostCallRequest.Start { Name.Length: > 0 } && activation.Grants.DenyName() is { } denial)
            return Task.FromResult(HostResultData.Error("ValueError", denial));
        var code = new StoredVersion(activation.Template, activation.Image);
        if (call.Request is HostCallRequest.Start && activation.Template.Deployment.Length == 0)
            _hold ??= new SourceHold(Id.Tenant, session);
        return Task.Run(() => RepeatAsync(call, code, stopped), CancellationToken.None);
    }

    /// <summary>Lets the store forget the code that only this activation could start.</summary>
    public void Release() => _ = _hold?.ReleaseAsync();

    private async Task<HostResultData> RepeatAsync(
        ProgramEffect.CallHost call,
        StoredVersion code,
        CancellationToken stopped
    )
    {
        while (true)
        {
            try
            {
                Task<HostResultData> operation = call.Request switch
                {
                    HostCallRequest.Start start => StartAsync(start, call, code, stopped),
                    HostCallRequest.Find find => FindAsync(find.Program),
                    HostCallRequest.Watch watch => WatchAsync(watch, call),
                    HostCallRequest.Publish publish => PublishAsync(publish, call),
                    HostCallRequest.Link link => LinkAsync(link, call, stopped),
                    HostCallRequest.End end => EndAsync(end, call, stopped),
                    _ => throw new InvalidOperationException($"{call.Request} is not performed outside the runtime."),
                };
                return await operation.ConfigureAwait(false);
            }
            catch (ArgumentException invalid)
            {
                return HostResultData.Error("ValueError", invalid.Message) with { WasRefused = true };
            }
            catch (QuotaExceededException exceeded)
            {
                return HostResultData.LimitExceeded(exceeded.Message);
            }
            // An outage of the store is never a durable program's result.
            catch (IridiumException outage) when (activation.IsNamed && IsOutage(outage))
            {
                call = call with { Addressee = call.Addressee is { } sent ? sent with { IsRepeated = true } : null };
                await session.PauseAsync(stopped).ConfigureAwait(false);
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

    /// <remarks>A program that publishes while its tenant is moved is about to be suspended too.</remarks>
    private bool IsOutage(IridiumException failure) =>
        failure is StoreUnavailableException or ProgramSuspendedException
        || (failure is IridiumTimeoutException && session.Problem is not null);

    private async Task<HostResultData> StartAsync(
        HostCallRequest.Start start,
        ProgramEffect.CallHost call,
        StoredVersion code,
        CancellationToken stopped
    )
    {
        string name = start.Name.Length > 0 ? start.Name : $"{start.Module}-{call.Cause.ToString("N")[..20]}";
        Names.ValidateDeployment(name, null!);
        if (start.Node.Length > 0 && membership.View.Find(start.Node) is null)
            return HostResultData.Error("RuntimeError", $"{name} was not started: there is no node {start.Node}");
        await PromoteAsync(Id).ConfigureAwait(false);
        _hold?.BeginStart();
        Creation creation = await modules.StoreAsync(Id, start, call, code, _hold).ConfigureAwait(false);
        var request = new PendingRequest(new ProgramId(Id.Tenant, name), new Invoke("", [], CallMode.Call))
        {
            Generation = Generation,
            Addressee = call.Addressee,
            Creation = creation with
            {
                Node = start.Node.Length > 0 ? start.Node : null,
                StartId = BitConverter.ToInt64(call.Cause.ToByteArray()) ^ activation.Record.Sender ^ call.Number,
                Parent = ParentageOf(start),
            },
        };
        // The wait is bounded even for a durable program, because the new program's top-level code could call back.
        IResponse response = await SendAsync(request, stopped).ConfigureAwait(false);
        _hold?.EndStart();
        return response is Failed failure
            ? HostResultData.Error(
                failure.Kind == FailureKind.Rejected ? "ValueError" : "RuntimeError",
                $"{name} was not started: {failure.Message}"
            )
            : HostResultData.OfProgram(name);
    }

    /// <summary>Gives a short run the row to which a child or a watch refers.</summary>
    private async Task PromoteAsync(ProgramId program) =>
        await (await session.GetAsync().ConfigureAwait(false)).ShortRuns.PromoteAsync(program).ConfigureAwait(false);

    private Parentage? ParentageOf(HostCallRequest.Start start) =>
        activation.IsNamed
            ? new Parentage(DeletionLog.SubjectOf(Id.Name), start.Name.Length == 0 ? activation.Record.Sender : null)
            {
                Instance = activation.Record.Instance,
            }
            : null;

    private async Task<HostResultData> FindAsync(string name)
    {
        if (ProgramId.TryParse(Id.Tenant, name) is not { } program)
            return HostResultData.None;
        ProgramStore store = await session.GetAsync().ConfigureAwait(false);
        return await store.FindProgramAsync(program).ConfigureAwait(false) is { State.Status.IsFinal: false }
            ? HostResultData.OfProgram(name)
            : HostResultData.None;
    }

    private async Task<HostResultData> WatchAsync(HostCallRequest.Watch watch, ProgramEffect.CallHost call)
    {
        Names.ValidateNonEmpty(watch.Function, null!, "function's name");
        ProgramId target = ProgramId.Parse(Id.Tenant, watch.Program ?? Id.Name);
        ProgramId watched = ProgramId.Parse(Id.Tenant, watch.Watched);
        foreach (ProgramId program in (ProgramId[])[Id, target, watched])
            await PromoteAsync(program).ConfigureAwait(false);
        ProgramStore store = await session.GetAsync().ConfigureAwait(false);
        await store
            .Notices.WatchAsync(
                Notice.OfWatch(
                    target,
                    $"watch-{activation.Record.Sender:x}-{call.Number:x8}-{call.Cause:N}",
                    watched.Name,
                    watch.Function,
                    watch.Arguments
                ),
                activation.IsNamed ? activation.Record.Instance : null,
                activation.Tenant.Limits.MaxStoredBytes
            )
            .ConfigureAwait(false);
        inbox.NudgeNotices(Id.Tenant);
        return HostResultData.None;
    }

    private async Task<HostResultData> PublishAsync(HostCallRequest.Publish request, ProgramEffect.CallHost call)
    {
        // The runtime has checked this, but a worker can be compromised.
        if (request.Data.Length > limits.MaxPayloadBytes)
            throw new ArgumentException($"The event's data is larger than {limits.MaxPayloadBytes:N0} bytes.");
        var published = StoredEvent.Of(request, Id.Name, call.Cause, Math.Max(0, call.Depth), clock.Now);
        if (call.TraceParent.Length > 0)
            published.TraceParent = IridiumEvent.KeptTraceParent(call.TraceParent) ?? "";
        await events.PublishAsync(Id.Tenant, published).ConfigureAwait(false);
        return HostResultData.OfObject(published.Id);
    }

    private async Task<HostResultData> LinkAsync(
        HostCallRequest.Link request,
        ProgramEffect.CallHost call,
        CancellationToken stopped
    )
    {
        ProgramId target = ProgramId.Parse(Id.Tenant, request.Program ?? Id.Name);
        var link = LinkContent.Of(request, call.Cause);
        try
        {
            return HostResultData.OfObject(
                await links.IssueAsync(target, link, request.Lifetime, apiUrl: null, stopped).ConfigureAwait(false)
            );
        }
        catch (IridiumException gone) when (gone is ProgramNotFoundException or ProgramEndedException)
        {
            return HostResultData.Error("Ended", gone.Message);
        }
    }

    private async Task<HostResultData> EndAsync(
        HostCallRequest.End end,
        ProgramEffect.CallHost call,
        CancellationToken stopped
    )
    {
        var terminate = new Terminate
        {
            Graceful = new GracefulEnd(call.Cause, end.FreesName, end.Waits),
            // The key can be a subject, whose erasure would not reach the other program's runs.
            By = $"'{Id.Deployment}'",
        };
        var request = new PendingRequest(ProgramId.Parse(Id.Tenant, end.Program), terminate)
        {
            Generation = Generation,
            Addressee = call.Addressee,
        };
        IResponse response = await SendAsync(request, stopped).ConfigureAwait(false);
        if (response is Failed { Kind: FailureKind.Faulted } faulted)
            return HostResultData.Error("RuntimeError", faulted.Message);
        // Watchers are notified of the end before anything that this program does next.
        await inbox.DeliverNoticesAsync(Id.Tenant).ConfigureAwait(false);
        return HostResultData.None;
    }

    private async Task<IResponse> SendAsync(PendingRequest request, CancellationToken stopped)
    {
        Task<IResponse> sending = transmitter.SendAsync(request, limits.CallTimeout, stopped);
        _request = request;
        submitted();
        return await sending.ConfigureAwait(false) switch
        {
            Failed { Kind: FailureKind.NodeUnavailable } stopping => throw new NodeUnavailableException(
                stopping.Message
            ),
            Failed { Kind: FailureKind.StoreUnavailable } outage => throw new StoreUnavailableException(outage.Message),
            var response => response,
        };
    }
}
