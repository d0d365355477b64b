using Iridium.Palladium.Debugging;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Retries;

namespace Iridium.Runtime.Deployments;

/// <summary>
/// Collects what one call has changed and requested, while a <see cref="HistoryRecording"/> replays it among others.
/// </summary>
/// <remarks>
/// The variables are compared around each turn of the call and of its tasks. Comparing them at its start and its end
/// would blame it for the calls that have run while it waited.
/// </remarks>
internal sealed class CallFootprint(CallKey call, CopyRunner copies)
{
    private readonly OrderedDictionary<string, string> _changes = [];

    /// <summary>For each coroutine, how many tasks the call's turns have started and not finished.</summary>
    private readonly Dictionary<string, int> _tasks = [];

    /// <summary>The variables at the start of the running turn; null unless that is the call's.</summary>
    private Dictionary<string, (long Digest, string Preview)>? _before;
    private string[] _tasksBefore = [];

    /// <summary>The call's number among the async calls; 0 until it is one.</summary>
    private long _task;

    /// <summary>A task that outlives the call has its effects later, so the task itself counts as a change.</summary>
    public IEnumerable<string> Changes =>
        _changes.Values.Concat(_tasks.Where(one => one.Value > 0).Select(one => $"started the task {one.Key}()"));

    /// <summary>The call's requests.</summary>
    public List<RecordedStep> Steps { get; } = [];

    public void BeginTurn(ProgramRuntime program, CallKey of) => BeginTurn(program, isOwn: of == call);

    public void BeginTurn(ProgramRuntime program, long task) => BeginTurn(program, isOwn: task != 0 && task == _task);

    public void Requested(RecordedStep step)
    {
        if (_before is not null && !step.Request.IsCancellation)
            Steps.Add(step);
    }

    public void EndTurn(ProgramRuntime program)
    {
        if (_before is null)
            return;
        RuntimeMachine machine = program.Current;
        if (machine.Step == LoopStep.Adopt)
            _task = machine.Calls!.StepArgument;
        Dictionary<string, (long Digest, string Preview)> after = Read(program);
        foreach (string name in _before.Keys.Union(after.Keys))
        {
            (long was, string? old) = _before.GetValueOrDefault(name);
            (long now, string? current) = after.GetValueOrDefault(name);
            if (was != now)
                _changes[name] =
                    old == current ? $"changed {name}" : $"changed {name}: {old ?? "unset"} -> {current ?? "unset"}";
        }
        // A call that the turn has scheduled is still a timer, or is queued already.
        long before = machine.HostCallsBefore;
        IEnumerable<Call> timers = program
            .Host.Schedule.Timers.Where(one => one.SetBy > before)
            .Select(one => one.Call);
        foreach (Call scheduled in timers.Concat(program.Inbox.Queued.Where(queued => queued.Timer > before)))
            _changes[$"{scheduled.Function}()"] = $"scheduled {scheduled.Function}()";
        foreach (string name in ListTasks(program))
            _tasks[name] = _tasks.GetValueOrDefault(name) + 1;
        foreach (string name in _tasksBefore)
            _tasks[name] = _tasks.GetValueOrDefault(name) - 1;
        _before = null;
    }

    private void BeginTurn(ProgramRuntime program, bool isOwn)
    {
        _before = isOwn ? Read(program) : null;
        _tasksBefore = isOwn ? ListTasks(program) : [];
    }

    private string[] ListTasks(ProgramRuntime program)
    {
        ProgramLoop loop = program.Current.Loop;
        copies.Spend(loop.TaskCount);
        return loop.ListFunctions();
    }

    private Dictionary<string, (long Digest, string Preview)> Read(ProgramRuntime program)
    {
        var variables = new VariableTree(program.Current.Python.Values, depth: 0);
        Dictionary<string, (long, string)> all = variables.FingerprintAll(out long cost);
        copies.Spend(cost);
        return all;
    }
}
