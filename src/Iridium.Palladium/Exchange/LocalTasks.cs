using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// The async calls and the awaited host calls of a <see cref="PythonProgram"/>. Only the holder of the program's lock
/// uses it.
/// </summary>
internal sealed class LocalTasks
{
    private readonly Dictionary<long, Caller> _callers = [];
    private readonly Dictionary<long, (Task<object?> Outcome, CancellationTokenSource Cancellation)> _operations = [];
    private readonly List<(long Number, Task<object?> Outcome)> _taken = [];
    private readonly Queue<long> _completed = [];
    private readonly Lock _lock = new();
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _callsStarted;
    private long _undoneTo;

    /// <summary>Waits for the result of an async call.</summary>
    /// <param name="convert">Copies the result out of the program.</param>
    public sealed class Caller(Func<Value, object?> convert)
        : TaskCompletionSource<object?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public required CallUsage Usage { get; init; }

        public void Return(Value result)
        {
            try
            {
                SetResult(convert(result));
            }
            catch (InvalidResultException invalid)
            {
                SetException(invalid);
            }
        }
    }

    public int OperationCount => _operations.Count;

    /// <summary>
    /// Completes when a host call next completes, or at the next <see cref="Signal"/>. Read it before looking for work.
    /// </summary>
    public Task Changed
    {
        get
        {
            lock (_lock)
                return _changed.Task;
        }
    }

    /// <summary>The number of the host call that completed first and is unclaimed; 0 if there is none.</summary>
    public long NextResult
    {
        get
        {
            lock (_lock)
            {
                while (_completed.TryPeek(out long number) && !_operations.ContainsKey(number))
                    _completed.Dequeue();
                return _completed.TryPeek(out long first) ? first : 0;
            }
        }
    }

    /// <returns>The number of the call.</returns>
    public long Add(Caller caller)
    {
        _callers.Add(++_callsStarted, caller);
        return _callsStarted;
    }

    /// <returns>Null if nobody waits for the call any longer.</returns>
    public CallUsage? UsageOf(long call) => _callers.GetValueOrDefault(call)?.Usage;

    public Caller? Remove(long call) => _callers.Remove(call, out Caller? caller) ? caller : null;

    public void FailAll(Exception failure)
    {
        foreach (Caller caller in _callers.Values)
            caller.SetException(failure);
        _callers.Clear();
        foreach (long number in _operations.Keys.ToArray())
            Abandon(number);
    }

    /// <summary>Has the waiting callers look at the event loop again.</summary>
    public void Signal()
    {
        lock (_lock)
        {
            _changed.SetResult();
            _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    public void Start(long number, Func<CancellationToken, Task<object?>> start)
    {
        var cancellation = new CancellationTokenSource();
        Task<object?> outcome = start(cancellation.Token);
        _operations[number] = (outcome, cancellation);
        _ = outcome.ContinueWith(
            done =>
            {
                // Marks the failure of an abandoned call as observed.
                _ = done.Exception;
                lock (_lock)
                    _completed.Enqueue(number);
                Signal();
            },
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
    }

    /// <summary>Returns the outcome of a test's call to another program, if it has one.</summary>
    public HostResultData? PeekReply(long number) =>
        _operations.GetValueOrDefault(number).Outcome is { IsCompletedSuccessfully: true } outcome
            ? outcome.Result as HostResultData
            : null;

    /// <returns>Null if the host call has not completed.</returns>
    public Task<object?>? Take(long number)
    {
        if (!_operations.TryGetValue(number, out var operation) || !operation.Outcome.IsCompleted)
            return null;
        _operations.Remove(number);
        if (number <= _undoneTo)
            _taken.Add((number, operation.Outcome));
        return operation.Outcome;
    }

    public void Abandon(long number)
    {
        if (_operations.Remove(number, out var operation))
            _ = operation.Cancellation.CancelAsync();
    }

    /// <summary>Marks the point that <see cref="Undo"/> returns to.</summary>
    public void Mark(long hostCalls)
    {
        _undoneTo = hostCalls;
        _taken.Clear();
    }

    /// <summary>Abandons what an undone step has started, and offers the results that it has taken again.</summary>
    public void Undo()
    {
        foreach (long number in _operations.Keys.Where(number => number > _undoneTo).ToArray())
            Abandon(number);
        foreach ((long number, Task<object?> outcome) in _taken)
            Start(number, _ => outcome);
        _taken.Clear();
    }
}
