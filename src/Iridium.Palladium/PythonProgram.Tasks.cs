using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;

namespace Iridium.Palladium;

/// <remarks>
/// The event loop. It has no thread of its own: each thread that calls the program, or waits for an async call, runs
/// its steps, by the rules of <see cref="LoopDriver"/>.
/// </remarks>
public sealed partial class PythonProgram
{
    /// <summary>After this many steps in a row, other callers get their turn.</summary>
    private const int MaxStreak = LoopDriver.MaxStreak;

    /// <summary>The tasks, the timers and the host calls in flight that a program may have, each.</summary>
    private const int MaxTasks = 20_000;

    /// <summary>What is left of a step after its call has a result. It must not be undone any more.</summary>
    private const int FinalFuel = 1000;

    /// <summary>Undoing a step restores a snapshot, and the next step takes one.</summary>
    private const int UndoneBytesPerFuel = 8;

    /// <summary>
    /// The price of a host request in a program with tasks. Each request fills the undo log, and the first step after
    /// the log is full takes a snapshot. A fixed price keeps a call's fuel independent of how full earlier calls have
    /// left the log.
    /// </summary>
    private const int RequestFuel = 24;

    private readonly LoopDriver _driver = new();

    private LocalTasks? _tasks;

    /// <summary>
    /// The price of undoing steps, and of being able to. The machine must not be charged, because an undo would reset
    /// that.
    /// </summary>
    private long _undoFuel;

    /// <summary>Timers up to this time were waited for, whether or not the host's clock shows that.</summary>
    private long _waitedUntil;

    /// <summary>The size of the reports of failed tasks since the latest call began.</summary>
    private long _reportedBytes;

    private LocalTasks Tasks => _tasks ??= new LocalTasks();

    private long FuelUsed => _machine.FuelUsed + _undoFuel;

    private long Microseconds =>
        (_host.Time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>
    /// Runs the coroutine that a call has returned as a task. The lock is released while the task waits, and is held
    /// again at the end.
    /// </summary>
    private async ValueTask<T> RunTask<T>(bool blocks, CancellationToken cancellationToken)
    {
        var usage = new CallUsage
        {
            Fuel = Math.Min(_limits.Fuel, long.MaxValue / 2) - (_fuelEnd - _machine.FuelUsed),
            Output = _machine.Values.Output,
        };
        var caller = new LocalTasks.Caller(value => Convert<T>(value)) { Usage = usage };
        long call = Tasks.Add(caller);
        long began = _callBegan;
        (LoopStep Step, long Argument) next = (LoopStep.Adopt, call);
        for (int streak = 1; ; streak++)
        {
            Task changed = Tasks.Changed;
            if (next.Step == LoopStep.None)
                next = NextStep();
            if (next.Step != LoopStep.None)
                await RunStep(next, call, usage, began, blocks, cancellationToken).ConfigureAwait(false);
            if (caller.Task.IsCompleted)
                return (T)(await caller.Task.ConfigureAwait(false))!;
            TimeSpan left = _limits.Time - _host.Time.GetElapsedTime(began);
            bool isOutOfFuel = usage.Fuel >= _limits.Fuel;
            if (cancellationToken.IsCancellationRequested || left <= TimeSpan.Zero || isOutOfFuel)
            {
                Tasks.Remove(call);
                await RunStep((LoopStep.Cancel, call), 0, usage, began, blocks, CancellationToken.None)
                    .ConfigureAwait(false);
                await CatchUp(FuelUsed - usage.Fuel, blocks).ConfigureAwait(false);
                cancellationToken.ThrowIfCancellationRequested();
                throw isOutOfFuel ? _calls.LimitFor(Fault.None) : TimedOut();
            }
            if (next.Step == LoopStep.None)
                await WaitUnlocked(Task.WhenAny(changed, caller.Task), left, blocks, cancellationToken)
                    .ConfigureAwait(false);
            else if (streak % MaxStreak == 0)
                await WaitUnlocked(Task.CompletedTask, left, blocks, cancellationToken).ConfigureAwait(false);
            if (caller.Task.IsCompleted)
                return (T)(await caller.Task.ConfigureAwait(false))!;
            next = default;
        }
    }

    private async ValueTask WaitUnlocked(Task changed, TimeSpan left, bool blocks, CancellationToken cancellationToken)
    {
        long? timer = _calls.Loop.NextTimer;
        TimeSpan untilTimer = timer is { } due ? TimeSpan.FromMicroseconds(due - Microseconds) : TimeSpan.MaxValue;
        _callLock.Release();
        bool hasElapsed;
        try
        {
            hasElapsed = await Wait(changed, untilTimer < left ? untilTimer : left, blocks, cancellationToken)
                .ConfigureAwait(false);
        }
        finally
        {
            if (blocks)
                _callLock.Wait(CancellationToken.None);
            else
                await _callLock.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        }
        RollBackIfNeeded();
        if (hasElapsed && untilTimer < left)
            _waitedUntil = timer!.Value;
    }

    /// <returns>Whether the time has elapsed.</returns>
    private async ValueTask<bool> Wait(Task changed, TimeSpan time, bool blocks, CancellationToken cancellationToken)
    {
        if (changed.IsCompleted)
            return false;
        using var delayCancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task delay = HostCalls.Sleep(time, _host.Time, delayCancellation.Token);
        if (blocks)
            Task.WaitAny([changed, delay], CancellationToken.None);
        else
            await Task.WhenAny(changed, delay).ConfigureAwait(false);
        bool hasElapsed = delay.IsCompletedSuccessfully;
        _ = delayCancellation.CancelAsync();
        return hasElapsed;
    }

    /// <summary>
    /// Lets the tasks that can continue do so. It begins no step once the current call has used its fuel.
    /// </summary>
    /// <param name="fuelBefore">The value of <see cref="FuelUsed"/> when the call began.</param>
    private async ValueTask CatchUp(long fuelBefore, bool blocks)
    {
        CallUsage? usage = null;
        for (int count = 1; count <= 10 * MaxStreak && FuelUsed - fuelBefore < _limits.Fuel; count++)
        {
            if (NextStep() is not { Step: not LoopStep.None } next)
                return;
            await RunStep(next, 0, usage ??= new CallUsage(), _host.Time.GetTimestamp(), blocks, CancellationToken.None)
                .ConfigureAwait(false);
        }
    }

    private (LoopStep Step, long Argument) NextStep()
    {
        ProgramLoop loop = _calls.Loop;
        long now = loop.NextTimer is null ? 0 : Math.Max(Microseconds, _waitedUntil);
        long result = Tasks.NextResult;
        return _driver.Choose(loop, new LoopInputs(now) { Result = result == 0 ? null : (result, 0) });
    }

    /// <param name="driver">
    /// The call whose caller runs the step. Its time and token apply only to its own tasks.
    /// </param>
    /// <param name="ofDriver">
    /// Pays for a step that belongs to no waiting call. Such a step may take a whole <see cref="Limits.Fuel"/>.
    /// </param>
    private async ValueTask RunStep(
        (LoopStep Step, long Argument) next,
        long driver,
        CallUsage ofDriver,
        long began,
        bool blocks,
        CancellationToken cancellationToken
    )
    {
        long owner = next.Step switch
        {
            LoopStep.Adopt => next.Argument,
            LoopStep.Run => _calls.Loop.FirstReady.Call,
            _ => 0,
        };
        bool isOwn = owner != 0 && owner == driver;
        CallUsage? ofOwner = Tasks.UsageOf(owner);
        CallUsage usage = ofOwner ?? ofDriver;
        long before = FuelUsed;
        if (next.Step != LoopStep.Adopt)
            BeginBudget(_limits.Fuel - (ofOwner?.Fuel ?? 0));
        if (isOwn)
            _callBegan = began;
        try
        {
            _calls.BeginStep(next.Step, next.Argument);
            _machine.Values.Output = usage.Output;
            await Finish(blocks, isOwn ? cancellationToken : CancellationToken.None).ConfigureAwait(false);
            usage.Output = _machine.Values.Output;
        }
        catch (Exception failure) when (failure is PythonException or OperationCanceledException)
        {
            bool isUndone = failure is not UncaughtException;
            if (!isUndone)
                _calls.Abandon();
            else if (failure is not LimitException)
                _calls.RollBack();
            if (isUndone)
            {
                Tasks.Undo();
                _undoFuel += _machine.Values.Meter.Used / UndoneBytesPerFuel;
            }
            StepFailure outcome = LoopDriver.Recover(_calls, next.Argument, isUndone);
            if (Tasks.Remove(outcome.Call) is { } caller)
                caller.SetException(failure);
            else if (!outcome.IsDeferred)
                PrintError($"{failure.Message}\n");
            if (outcome.HasDroppedAll)
                Tasks.FailAll(failure);
            if (outcome.Next != LoopStep.None)
            {
                await RunStep((outcome.Next, 0), 0, new CallUsage(), began, blocks, CancellationToken.None)
                    .ConfigureAwait(false);
            }
        }
        usage.Fuel += FuelUsed - before;
    }

    private async ValueTask Serve(
        HostCallRequest request,
        TimeSpan left,
        bool blocks,
        CancellationToken cancellationToken
    )
    {
        if (_calls.AbortIfOutOfMemory(request) is { } exceeded)
            throw exceeded;
        HostResultData reply = HostResultData.None;
        switch (request)
        {
            case HostCallRequest.Invalid invalid:
                reply = invalid.Error;
                break;
            case LoopRequest.StartCall call when _host.Time is VirtualEnvironment environment:
                var replied = new TaskCompletionSource<object?>();
                Tasks.Start(_calls.HostCallCount + 1, _ => replied.Task);
                environment.StartCall(_calls.HostCallCount + 1, call, replied.SetResult);
                reply = HostResultData.OfNumber(_calls.HostCallCount + 1);
                break;
            case LoopRequest.Cancel cancel when _host.Time is VirtualEnvironment environment:
                environment.CancelCall(cancel.Number);
                break;
            case LoopRequest.WasAbsorbed asked:
                reply = HostResultData.OfObject(Tasks.PeekReply(asked.Number) is { HasAbsorbedCancellation: true });
                break;
            case LoopRequest.Take take when Tasks.PeekReply(take.Number) is { } ofProgram:
                _ = Tasks.Take(take.Number);
                reply = ofProgram;
                break;
            case LoopRequest.StartCall:
                reply = HostResultData.Error(
                    "HostError",
                    "call() needs a node that runs programs, and this one runs alone"
                );
                break;
            case LoopRequest.StartFunction when Tasks.OperationCount >= MaxTasks:
                reply = HostResultData.LimitExceeded(
                    $"the program has {MaxTasks:N0} host calls in flight, which is its limit"
                );
                break;
            case LoopRequest.StartFunction start:
                _calls.Effects.Add(start.Name);
                Tasks.Start(_calls.HostCallCount + 1, token => StartHostCall(start, token));
                reply = HostResultData.OfNumber(_calls.HostCallCount + 1);
                break;
            case LoopRequest.Wait wait:
                reply = await WaitForResult(wait.Timeout, left, blocks, cancellationToken).ConfigureAwait(false);
                break;
            case LoopRequest.Take take when Tasks.Take(take.Number) is { IsCanceled: false } outcome:
                _calls.CompleteHostCall(outcome);
                return;
            case LoopRequest.Take:
                reply = HostResultData.Cancelled;
                break;
            case LoopRequest.Abandon abandon:
                Tasks.Abandon(abandon.Number);
                break;
            case LoopRequest.ReadLimit:
                reply = HostResultData.OfNumber(MaxTasks);
                break;
            case LoopRequest.Checkpoint:
                _calls.Checkpoint();
                Tasks.Mark(_calls.HostCallCount);
                break;
            case LoopRequest.Returned returned when Tasks.Remove(returned.CallNumber) is { } caller:
                caller.Return(returned.Result);
                _fuelEnd += FinalFuel;
                break;
            case LoopRequest.Failed { CallNumber: 0 } background:
                PrintError(background.Failure.Traceback);
                break;
            case LoopRequest.Failed failed when Tasks.Remove(failed.CallNumber) is { } caller:
                caller.SetException(failed.Failure);
                _fuelEnd += FinalFuel;
                break;
        }
        _calls.CompleteHostCall(reply);
    }

    private async ValueTask<HostResultData> WaitForResult(
        TimeSpan? timeout,
        TimeSpan left,
        bool blocks,
        CancellationToken cancellationToken
    )
    {
        if (_host.Time is VirtualEnvironment { HasCalls: true } environment)
        {
            environment.RunUntil(() => Tasks.NextResult != 0, timeout);
            if (Tasks.NextResult == 0)
                return timeout is null ? VirtualEnvironment.Deadlock : HostResultData.None;
        }
        while (true)
        {
            Task changed = Tasks.Changed;
            if (Tasks.NextResult is not 0 and var number)
                return HostResultData.OfNumber(number);
            if (timeout == TimeSpan.Zero)
                return HostResultData.None;
            if (
                await Wait(changed, timeout < left ? timeout.Value : left, blocks, cancellationToken)
                    .ConfigureAwait(false)
            )
                return timeout < left ? HostResultData.None : throw TooLate();
            if (!cancellationToken.IsCancellationRequested)
                continue;
            _calls.Abandon();
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    // A separate async method, so that its change to the AsyncLocal is undone when it returns.
    private async Task<object?> StartHostCall(LoopRequest.StartFunction start, CancellationToken cancellationToken)
    {
        Calling.Value = this;
        return await _calls.Host.Begin(start, _host.Time, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Reports are not part of any step's output, so they have an output limit of their own. Those beyond it are
    /// dropped.
    /// </summary>
    private void PrintError(string text)
    {
        _reportedBytes += System.Text.Encoding.UTF8.GetByteCount(text);
        if (_reportedBytes > _limits.Output)
            return;
        _effects.Add(new VmEffect.Print(text) { IsError = true });
        Perform();
    }
}
