using Iridium.Palladium;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Queries;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;

namespace Iridium.Runtime.Workers;

/// <summary>
/// Evaluates one program's queries, in order, within its steps. Only one copy of the
/// program exists at a time. A response passes the output gate, so it never shows state that is not committed.
/// </summary>
internal sealed class QueryRunner(ProgramRuntime runtime, ImageCache images, IEngine engine)
{
    /// <summary>As many as a program queues calls by default. Their senders repeat the others.</summary>
    private const int MaxQueued = 1000;

    /// <summary>
    /// For this many slices a query waits until the program has nothing to do, so that it sees the calls that were sent
    /// before it.
    /// </summary>
    private const int PatientSlices = 100;

    private readonly Queue<(DeliveredRequest Delivery, long Slice)> _queue = [];
    private readonly HashSet<long> _known = [];
    private readonly int _sliceFuel = runtime.Context.Options.SliceFuel;
    private QueryEvaluation? _evaluation;
    private DateTimeOffset _now;
    private long _slices;

    /// <summary>Whether <see cref="RunSlice"/> would make progress.</summary>
    public bool CanRun =>
        _evaluation is not null || (_queue.Count > 0 && (runtime.IsBlocked || (IsStarved && runtime.IsBetweenSteps)));

    /// <summary>Whether the program should pause between two calls, because a query has waited long enough.</summary>
    public bool IsStarved =>
        _evaluation is null
        && _queue.TryPeek(out (DeliveredRequest, long Slice) first)
        && _slices - first.Slice >= PatientSlices;

    public bool IsEmpty => _queue.Count == 0;

    private ProgramId Id => runtime.Context.Id;

    public void Add(DeliveredRequest delivery)
    {
        const string NotPython = "is not a Python program, so it has no variables to query";
        if (runtime.Execution.IsNameFree)
            runtime.Respond(delivery, new Failed(FailureKind.NotFound, $"The program '{Id}' was deleted."));
        else if (runtime.Execution.Current?.Calls is null)
            runtime.Respond(delivery, new Failed(FailureKind.Rejected, $"'{Id}' {NotPython}."));
        else if (_queue.Count >= MaxQueued)
            runtime.Respond(delivery, new Busy($"{MaxQueued:N0} queries are queued"));
        // A sender repeats a query that takes long.
        else if (_known.Add(delivery.Requester))
            _queue.Enqueue((delivery, _slices));
    }

    /// <summary>Notes that the program itself has run.</summary>
    public void CountSlice() => _slices++;

    /// <returns>The fuel that was used.</returns>
    public long RunSlice(DateTimeOffset now)
    {
        _now = now;
        long used = 0;
        while (CanRun && !runtime.IsFull && used < _sliceFuel)
        {
            long before = _evaluation?.Fuel ?? 0;
            IResponse? response = TryEvaluate((Query)_queue.Peek().Delivery.Request.Body, out bool hasCompiled);
            used += (_evaluation?.Fuel ?? 0) - before;
            if (response is null)
                break;
            DeliveredRequest delivery = _queue.Dequeue().Delivery;
            _evaluation = null;
            _known.Remove(delivery.Requester);
            runtime.Respond(delivery, response);
            // Compiling takes as long as a slice, but no fuel.
            if (hasCompiled)
                break;
        }
        return used;
    }

    private IResponse? TryEvaluate(Query request, out bool hasCompiled)
    {
        hasCompiled = false;
        try
        {
            if (_evaluation is null)
            {
                VerifiedImage image = runtime.Current.Machine.Image;
                CompiledQuery query = images.Compile(
                    image,
                    runtime.Current.Module,
                    request.Expression,
                    out hasCompiled
                );
                _evaluation = Begin(query);
            }
            return _evaluation.Run(engine, _sliceFuel) is { } result ? new Returned(result) : null;
        }
        catch (InvalidScriptException invalid)
        {
            SourceError first = invalid.Errors[0];
            return new Failed(
                FailureKind.Raised,
                $"{first.Kind}: {first.Message}",
                $"{first.Kind}",
                $"{invalid.Message}\n"
            );
        }
        catch (UncaughtException raised)
        {
            return CallResult.Raised(raised).ToResponse();
        }
        catch (LimitException exceeded)
        {
            return new LimitFailure(runtime.Limits, Id.Tenant).Of("The query", exceeded).ToResponse();
        }
        // Only the copy is affected, so a reader cannot use this to fault the program.
        catch (HostFailureException failure)
        {
            return new Failed(FailureKind.Rejected, $"The query was aborted: {failure.Message}");
        }
    }

    /// <summary>Begins to evaluate a query on a copy of the program's machine.</summary>
    private QueryEvaluation Begin(CompiledQuery query)
    {
        var host = new QueryHost(
            runtime.Host.ResultWithoutEffect,
            Reply,
            runtime.Limits.CallFuel,
            runtime.Limits.PayloadBytes
        );
        return new QueryEvaluation(query, runtime.Current.Python, host);
    }

    /// <remarks>The program's own random numbers are not used, because a query must not predict them.</remarks>
    private HostReply Reply(HostRequest request)
    {
        if (request.Kind == HostRequestKind.Random)
            return new HostReply.Number((int)Random.Shared.NextInt64());
        // The time is not recorded, so only a copy of the clock advances.
        var clock = new ProgramClock(runtime.Journal.Clock.Reading);
        clock.Advance(_now);
        return request.Kind == HostRequestKind.Clock ? clock.ReplyTo(request) : new HostReply.End();
    }
}
