using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Events;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Activations;

/// <summary>Where the effects of a node's programs go that have no result.</summary>
/// <param name="Logger">Receives the records of Python's <c>logging</c>.</param>
internal sealed record ProgramOutlets(
    IReadOnlyList<IProgramOutputSink> Sinks,
    ILogger Logger,
    Transmitter Transmitter,
    InboxDelivery Inbox
);

/// <summary>
/// Performs what one program does to the outside, and charges it to the program's tenant. The tenant and the program of
/// every effect are the activation's, whatever its worker says. Only its <see cref="VmActor"/> uses it.
/// </summary>
internal sealed class ProgramEffects(
    Activation activation,
    ActivationSettings node,
    TenantRegistry tenants,
    ProgramOutlets outlets,
    Func<HostCallRunner> createHostCalls
) : IDisposable
{
    /// <summary>Nothing announces the end of a count, so a program that waits for one polls.</summary>
    private static readonly TimeSpan CountCheck = TimeSpan.FromMilliseconds(100);

    private CallSpans? _spans;
    private TokenBucket? _outputRate;

    /// <summary>Null until the program makes a host call or a send, which many never do.</summary>
    public HostCallRunner? StartedCalls { get; private set; }

    public HostCallRunner HostCalls => StartedCalls ??= createHostCalls();

    /// <inheritdoc cref="IActivationHost.LatestDeletion"/>
    public long? LatestDeletion => outlets.Transmitter.LatestDeletion.Value;

    /// <summary>
    /// Returns why the tenant's or the program's limits do not let it do new work now; null if they do.
    /// </summary>
    public Pause? FindPause()
    {
        Tenant tenant = activation.Tenant;
        if (tenant.Limits.MaxStoredBytes is not null && activation.IsNamed)
        {
            // Timers and sends need no client, whose calls would keep the tenant's usage current.
            tenants.Refresh(tenant);
            if (tenant.MayBeFull(StorageNeed.Progress))
            {
                tenant.Storage!.Refresh();
                // Only a count can fail a run that grows, and the run must not outpace it.
                if (!tenant.IsFull(StorageNeed.Progress))
                    return new Pause(
                        ProgramStatus.Throttled,
                        "its tenant's stored bytes are being counted",
                        CountCheck
                    );
            }
        }
        if (tenant.FuelDelay is { Ticks: > 0 } fuel)
            return new Pause(ProgramStatus.Throttled, "its tenant is at its limit of fuel per second", fuel);
        return _outputRate?.Delay is { Ticks: > 0 } output ? new Pause(ProgramStatus.Throttled, null, output) : null;
    }

    /// <inheritdoc cref="IActivationHost.FindOverrun"/>
    public string? FindOverrun()
    {
        string? overrun = activation.Tenant.Overrun;
        if (overrun is not null)
            tenants.Refresh(activation.Tenant);
        if (overrun is not null && activation.Tenant.IsFull(StorageNeed.Progress))
            activation.Tenant.Storage!.Refresh();
        return overrun;
    }

    public void Perform(ProgramEffect effect)
    {
        switch (effect)
        {
            case ProgramEffect.Print print:
                Print(print.Chunk);
                break;
            case ProgramEffect.Log log:
                log = log with { TraceParent = Resolve(log.TraceParent) };
                activation.Tenant.Log.Write(outlets.Logger, activation.Id, log);
                break;
            case ProgramEffect.CallHost call:
                HostCalls.Start(
                    call.TraceParent.Length == 0 ? call : call with { TraceParent = Resolve(call.TraceParent) }
                );
                break;
            case ProgramEffect.Send send:
                HostCalls.Send(send, Resolve(send.Invoke.TraceParent ?? ""));
                break;
            case ProgramEffect.Abandon abandon:
                HostCalls.Abandon(abandon.Number, abandon.IsWithdrawn);
                break;
            case ProgramEffect.CancelHostCall cancel:
                HostCalls.Cancel(cancel.Number);
                break;
        }
    }

    public void Record(StepNotice notice)
    {
        switch (notice)
        {
            case StepNotice.CallDequeued dequeued:
                Telemetry.QueueTime.Record(dequeued.Waited.TotalSeconds);
                break;
            case StepNotice.TimerFired fired:
                Telemetry.TimerLateness.Record(fired.Lateness.TotalSeconds);
                break;
            case StepNotice.Upgraded upgraded:
                Telemetry.RecordUpgrade(
                    activation.Id.Tenant,
                    activation.Template.Deployment,
                    upgraded.Rejection is null,
                    upgraded.Duration
                );
                break;
            case StepNotice.SpanStarted started:
                _spans ??= new CallSpans(activation.Id, node.Alias);
                _spans.Start(started);
                break;
            case StepNotice.SpanEnded ended:
                _spans?.End(ended);
                break;
        }
    }

    public void DeliverNotices() => outlets.Inbox.NudgeNotices(activation.Id.Tenant);

    public void DeliverEvents(bool hasEnded)
    {
        if (!hasEnded || (activation.Template.Handlers.Length > 0 && !activation.IsOfOneEvent))
            outlets.Inbox.NudgeEvents(activation.Id);
    }

    /// <summary>The program has left its worker, and the next one knows nothing of its spans.</summary>
    public void Park()
    {
        StartedCalls?.Park();
        _spans?.Dispose();
    }

    public void Dispose()
    {
        StartedCalls?.Dispose();
        _spans?.Dispose();
    }

    private string Resolve(string traceParent) =>
        traceParent.Length == 0 ? "" : _spans?.Resolve(traceParent) ?? SpanAlias.CauseOf(traceParent);

    private void Print(OutputChunk chunk)
    {
        OutputOptions limits = node.Options.Vm.Output;
        _outputRate ??= new TokenBucket(limits.Rate, limits.Burst, activation.Tenant.Environment.Time);
        _outputRate.Spend(chunk.Text.Length);
        foreach (IProgramOutputSink sink in outlets.Sinks)
        {
            try
            {
                sink.Write(activation.Id, chunk);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                node.Logger.OperationFailed(failure, $"The output sink {sink.GetType().Name}");
            }
        }
    }
}
