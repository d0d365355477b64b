using Iridium.Palladium.Exchange;
using Iridium.Runtime.Events;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Runs;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Hooks;

/// <summary>Answers one ask on a copy of its version's initial state.</summary>
/// <remarks>It is an event's own instance whose commits go nowhere, so its journal can be replayed like any.</remarks>
internal sealed class AskCopy : IRuntimeObserver
{
    /// <summary>A fraction of a millisecond, after which the deadline is checked.</summary>
    private const int SliceFuel = 20_000;

    private readonly Func<TimeSpan> _clock;
    private readonly TimeSpan _began;
    private readonly List<byte[]> _entries = [];
    private readonly List<OutputChunk> _output = [];
    private readonly AskItem _item;
    private readonly ProgramRuntime _program;
    private readonly DateTimeOffset _now;
    private Invoke? _undelivered;
    private ProgramRun? _run;
    private CallResult? _result;
    private long _historyBytes;
    private int _reads;

    public AskCopy(AskHook request, ProgramVersion version, AskItem item, Func<TimeSpan> clock)
    {
        (_clock, _began) = (clock, clock());
        StoredEvent asked = StoredEvent.Parser.ParseFrom(item.Event);
        Template template = version.Template;
        EventRoute route = asked.Route(template.Deployment, template.ParsedHandlers, salt: 0).Single();
        (_item, _now) = (item, asked.At);
        var mark = new EventMark(Position: 1, IsSerial: true) { Version = template.Version, PublishedAt = _now };
        _undelivered = asked.ToCall(route, mark, item.Event);
        var id = new ProgramId(request.Tenant, route.Target);
        _program = ProgramRuntime.Create(
            new(id, template, version.Image, RuntimeOptions.Default),
            item.Seed,
            request.Limits
        );
        _program.Journal.Observer = this;
        _program.Activate(_now);
        _program.Host.Events.CloseFailures();
    }

    public bool IsOverdue => _clock() - _began >= _item.Timeout;

    public long EstimateBytes() => _program.EstimateBytes();

    /// <returns>Null if it has more to compute.</returns>
    public AskOutcome? RunSlice(IEngine engine)
    {
        _program.RunSlice(engine, SliceFuel, _now);
        if (_result is not null)
            return Stop(_result);
        if (_program.CanRun)
            return null;
        if (_undelivered is { } call && !_program.Execution.IsStarting)
        {
            _undelivered = null;
            var request = new Request(_program.Context.Id, call) { Sender = 1, Number = 1 };
            _program.Requests.HandleEvent(new DeliveredRequest(1, request), _now, catchUp: () => { });
            return null;
        }
        Commit();
        foreach (ProgramEffect effect in _program.TakeEffects())
        {
            if (effect is not ProgramEffect.CallHost { Request: HostCallRequest.HostFunction read } made)
                continue;
            if (_reads == _item.Reads.Length)
                return new AskOutcome(Result: null, read, Fuel, _clock() - _began);
            _program.CompleteHostCall(made.Number, _item.Reads[_reads++], _now);
        }
        // Time stands still in an ask, so a task that waits for it would never continue.
        return _program.CanRun || _program.NeedsCommit ? null : Stop(Raise(EventGate.Forbid("wait")));
    }

    /// <param name="result">Null at the deadline.</param>
    public AskOutcome Stop(CallResult? result)
    {
        Commit();
        bool hasHistory = _historyBytes <= AskOutcome.MaxHistoryBytes;
        return new AskOutcome(result, Read: null, Fuel, _clock() - _began)
        {
            Run = _run is null ? null : _run with { OutputEnd = _program.Output.PrintedEnd },
            Entries = hasHistory ? [.. _entries] : [],
            Output = hasHistory ? [.. _output] : [],
        };
    }

    void IRuntimeObserver.CallStarted(Call call) => _run ??= RunLog.Describe(_program, call, outputStart: 0);

    void IRuntimeObserver.CallFinished(Call? call, CallResult result)
    {
        if (call is null && result.Failure == 0)
            return;
        if (result.CalculateSize() > AskOutcome.MaxAnswerBytes)
            result = AskOutcome.TooLarge;
        _result ??= result;
        if (call is not null && _run is not null)
            _run = RunLog.End(_program, _run, call, result);
    }

    private long Fuel => _program.Execution.Fuel - _program.Current.BaseFuel;

    private static CallResult Raise(HostResultData error) => CallResult.Raised(error.Type, error.Message);

    private void Commit()
    {
        RuntimeCommit commit = _program.DiscardCommit();
        _historyBytes += (commit.Entry?.Length ?? 0) + commit.Output.Sum(chunk => 1L + chunk.Text.Length);
        if (_historyBytes > AskOutcome.MaxHistoryBytes)
            return;
        if (commit.Entry is { } entry)
            _entries.Add(entry);
        _output.AddRange(commit.Output.Where(chunk => chunk.Text.Length > 0));
    }
}
