using Akka.Actor;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Failures;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Features.Events;

/// <summary>
/// Delivers the inbox. It passes each message to its <see cref="InboxMachine"/> or its <see cref="InboxScanner"/>,
/// which make all decisions, and performs the effects that they ask for.
/// </summary>
internal sealed class InboxActor : ReceiveActor, IWithTimers, IInboxHost, IInboxScanHost
{
    /// <summary>Bounds the wait for a silent program. The row stays in the store, and is sent again.</summary>
    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long a scan waits for the deliveries of a page.</summary>
    private static readonly TimeSpan PageTimeout = TimeSpan.FromSeconds(1);

    /// <summary>About what the actors spend on starting a handler; see the benchmark <c>automations</c>.</summary>
    private static readonly TimeSpan DeliveryTime = TimeSpan.FromMilliseconds(2);

    private readonly Parts _parts;
    private readonly InboxMachine _machine;
    private readonly InboxScanner _scanner;

    public InboxActor(Parts parts)
    {
        _parts = parts;
        _machine = new InboxMachine(this);
        _scanner = new InboxScanner(this);
        Receive<InboxQueue>(queue =>
        {
            _machine.Nudge(queue);
        });
        Receive<InboxPage>(_machine.OnPublished);
        Receive<Scan>(scan => _scanner.Start(scan.Request, scan.Done));
        Receive<PageRead>(read => _machine.OnRead(read.Queue, read.Page));
        Receive<Answered>(answered => _machine.OnAnswer(answered.Queue, answered.Response));
        Receive<Written>(written => _machine.OnWritten(written.Queue, written.Change, written.IsApplied));
        Receive<Paused>(paused => _machine.OnPaused(paused.Queue));
        Receive<Aborted>(aborted => _machine.OnFailed(aborted.Queue));
        Receive<Scanned>(scanned => _scanner.OnPage(scanned.Range, scanned.Rows));
        Receive<InboxRange>(_scanner.OnTimeout);
    }

    public sealed record Parts(
        InboxDelivery Delivery,
        StoreSession Session,
        Transmitter Transmitter,
        HealthHandlerCaller Health,
        TenantRegistry Tenants,
        ProgramCatalog Catalog,
        RequestBudget Requests,
        ILogger Logger
    );

    public sealed record Scan(InboxScan Request, TaskCompletionSource? Done = null);

    private sealed record PageRead(InboxQueue Queue, InboxPage Page);

    private sealed record Answered(InboxQueue Queue, IResponse Response);

    private sealed record Written(InboxQueue Queue, InboxChange Change, bool IsApplied);

    private sealed record Paused(InboxQueue Queue);

    private sealed record Aborted(InboxQueue Queue);

    private sealed record Scanned(InboxRange Range, IReadOnlyList<DueRow> Rows);

    public ITimerScheduler Timers { get; set; } = null!;

    long IInboxHost.Generation => _parts.Session.Store?.Database.Generation ?? 0;

    /// <remarks>A predecessor may have left rows that are older than the window of the next poll.</remarks>
    protected override void PreStart() => _parts.Delivery.SweepNext();

    void IInboxHost.Read(InboxQueue queue, long from, bool isLarge) =>
        RunWithPermit(queue.Target.Tenant, new Aborted(queue), async store =>
        {
            long deletion = _parts.Transmitter.LatestDeletion.Value ?? 0;
            InboxPage page = await store.Inbox.ReadAsync(queue, from, isLarge).ConfigureAwait(false);
            return new PageRead(queue, page with { LatestDeletion = deletion });
        });

    void IInboxHost.Send(InboxQueue queue, InboxRow row, InboxPage page) => Run(new Aborted(queue), async store =>
        {
            if (row.Kind == InboxKind.Health)
                return new Answered(queue, await _parts.Health.CallAsync(row).ConfigureAwait(false));
            Tenant tenant = _parts.Tenants[queue.Target.Tenant];
            // A large payload holds one of the node's few permits, so it does not wait for fuel.
            if (row is { Kind: InboxKind.Event, Payload.Length: <= InboxTable.MaxSmallBytes })
                await tenant.PayAsync(DeliveryTime).ConfigureAwait(false);
            else if (row.Kind == InboxKind.Event)
                tenant.Pay(DeliveryTime);
            IResponse response = await _parts
                .Requests.RunInBackgroundAsync(tenant.Requests, () => SendAsync(store, row, page), DeliveryTime)
                .ConfigureAwait(false);
            return new Answered(queue, response);
        });

    void IInboxHost.Write(InboxQueue queue, InboxChange change) =>
        RunWithPermit(queue.Target.Tenant, new Aborted(queue), async store =>
        {
            Task<bool> write = change switch
            {
                InboxChange.Complete({ Kind: InboxKind.Health } row) => store.HealthNotices.CompleteAsync(row),
                InboxChange.Complete({ Kind: InboxKind.Call } row) end => store.RefuseCallAsync(row, end.Refusal!),
                InboxChange.Complete(var row) => store.Inbox.CompleteAsync(row),
                InboxChange.Postpone(var row, var postponement) => store.Inbox.PostponeAsync(row, postponement),
                InboxChange.QueueBehind(var row, long from) => store.Inbox.QueueBehindAsync(row, from),
                _ => ChooseAsync(store, (InboxChange.Choose)change),
            };
            return new Written(queue, change, await write.ConfigureAwait(false));
        });

    void IInboxHost.Pause(InboxQueue queue, TimeSpan delay) => Timers.StartSingleTimer(queue, new Paused(queue), delay);

    void IInboxHost.End(InboxQueue queue, bool hasProgressed) => _scanner.OnEnded(queue, hasProgressed);

    void IInboxScanHost.ReadPage(InboxScan scan, DueRow? after, int limit) =>
        RunWithPermit(scan.Range.Tenant, new Scanned(scan.Range, []), async store =>
        {
            IReadOnlyList<DueRow> rows = await store
                .Inbox.ScanAsync(scan.Range, scan.Window, scan.Ahead, after, limit, _parts.Delivery.DeliversHealth)
                .ConfigureAwait(false);
            return new Scanned(scan.Range, rows);
        });

    bool IInboxScanHost.Deliver(DueRow row) => _machine.Nudge(row.Queue, row);

    void IInboxScanHost.StartTimeout(InboxRange range) => Timers.StartSingleTimer(range, range, PageTimeout);

    void IInboxScanHost.Complete(object waiter) => ((TaskCompletionSource)waiter).TrySetResult();

    private async Task<bool> ChooseAsync(ProgramStore store, InboxChange.Choose choice)
    {
        (InboxRow row, Subscriber subscriber, int version) = choice;
        string[]? targets = await store.Router.ChooseAsync(row, subscriber, version).ConfigureAwait(false);
        foreach (string target in targets ?? [])
            _parts.Delivery.NudgeEvents(new ProgramId(row.Target.Tenant, target));
        return targets is not null;
    }

    private async Task<IResponse> SendAsync(ProgramStore store, InboxRow row, InboxPage page)
    {
        IRequest body = InboxPolicy.RequestOf(row, page);
        if (
            body is Invoke { IsFromInbox: true, IsOwn: false }
            && await DenyAsync(store, row).ConfigureAwait(false) is { } denial
        )
            return new Failed(FailureKind.Rejected, denial);
        if (
            body is Invoke { Event: { } mark, Function: not "" } call
            && await IsOverQuotaAsync(row).ConfigureAwait(false)
        )
            body = call with { Event = mark with { IsOverQuota = true } };
        // Only a call, or an event that may start a handler, creates its instance. A deleted watcher stays deleted.
        PendingRequest request =
            row.Kind == InboxKind.Call || body is Invoke { Event.IsOverQuota: false, Function: not "" }
                ? new(row.Target, body) { FailsWhenBusy = true, LatestDeletion = page.LatestDeletion }
                : new(row.Target, body) { FailsWhenBusy = true, Creation = null };
        try
        {
            IResponse response = await _parts
                .Transmitter.SendAsync(request, SendTimeout, CancellationToken.None)
                .ConfigureAwait(false);
            bool hasNoInstance = response is Failed { Kind: FailureKind.NotFound or FailureKind.Ended };
            return hasNoInstance && body is Invoke { Event.IsOverQuota: true } ? Failed.OverQuota : response;
        }
        catch (IridiumTimeoutException late)
        {
            return new Failed(FailureKind.NodeUnavailable, late.Message);
        }
    }

    /// <remarks>
    /// A redelivery counts as started, because a failed run keeps its bytes until its repair. A health event passes
    /// too, or a full tenant's script could not report that it is full.
    /// </remarks>
    private async ValueTask<bool> IsOverQuotaAsync(InboxRow row)
    {
        Tenant tenant = await _parts.Tenants.GetAsync(row.Target.Tenant).ConfigureAwait(false);
        return await tenant.IsFullAsync(StorageNeed.Start).ConfigureAwait(false)
            && !IsAlert(StoredEvent.Parser.ParseFrom(row.Payload))
            && !row.IsRedelivered;

        // A tenant can cause any number of the others, with the switch or with tests.
        static bool IsAlert(StoredEvent queued) =>
            queued is { Type: not EventNames.Enabled, Deployment: "" } && EventNames.HealthTypes.Contains(queued.Type);
    }

    /// <summary>A send can have failed because it was not granted, and a redelivery is no way around that.</summary>
    private async Task<string?> DenyAsync(ProgramStore store, InboxRow call)
    {
        string name = call.Target.Tenant;
        var sender = new ProgramId(name, call.Sender!);
        // A sender that was replaced may have no successor yet.
        BlobHash? template = (await store.FindProgramAsync(sender).ConfigureAwait(false))?.Origin.Template
            ?? (await _parts.Catalog.FindLatestAsync(name, sender.Deployment).ConfigureAwait(false))?.Template;
        if (template is not { Hex: var hash })
            return "Its sender has been deleted.";
        Tenant tenant = await _parts.Tenants.GetAsync(name).ConfigureAwait(false);
        Template code = await _parts.Catalog.GetTemplateAsync(name, hash).ConfigureAwait(false);
        var grants = new GrantCheck(name, tenant.Grants, Grants.FromStored(code.Grants));
        return grants.DenyCall(call.Target.Name, sender.Name);
    }

    /// <summary>Like <see cref="Run"/>, with a permit of the tenant that the operation is for.</summary>
    private void RunWithPermit(string tenant, object ifFailed, Func<ProgramStore, Task<object>> operation) =>
        Run(ifFailed, store =>
            _parts.Requests.RunInBackgroundAsync(_parts.Tenants[tenant].Requests, () => operation(store))
        );

    /// <summary>Runs an operation on the store, and sends its result to this actor.</summary>
    /// <param name="ifFailed">The message to send instead if it fails.</param>
    private void Run(object ifFailed, Func<ProgramStore, Task<object>> operation)
    {
        RunAsync().PipeTo(Self);

        async Task<object> RunAsync()
        {
            object? result = _parts.Session.Store is null
                ? null
                : await _parts.Session.TryAsync(operation, _parts.Logger, "A delivery").ConfigureAwait(false);
            if (result is null)
                _parts.Delivery.SweepNext();
            return result ?? ifFailed;
        }
    }
}
