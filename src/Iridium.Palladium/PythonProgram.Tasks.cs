using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;

namespace Iridium.Palladium;

/// <remarks>
/// The event loop. It has no thread of its own: each thread that calls the program, or waits for an async call, runs
/// the steps that the <see cref="LoopDriver{TFailure}"/> begins.
/// </remarks>
public sealed partial class PythonProgram : ILoopHost<Exception>
{
    /// <summary>After this many steps in a row, other callers get their turn.</summary>
    private const int MaxStreak = LoopDriver<Exception>.MaxStreak;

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

    private readonly LoopDriver<Exception> _driver;

    private LocalTasks? _tasks;

    /// <summary>The async call that the running step belongs to; 0 if there is none.</summary>
    private long _stepOwner;

    /// <summary>The value of <see cref="FuelUsed"/> when the running step began.</summary>
    private long _fuelBeforeStep;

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

    PythonCalls ILoopHost<Exception>.Program => _calls;

    LoopInputs ILoopHost<Exception>.ReadInputs()
    {
        long now = _calls.Loop.NextTimer is null ? 0 : Math.Max(Microseconds, _waitedUntil);
        long result = Tasks.NextResult;
        return new LoopInputs(now) { Result = result == 0 ? null : (result, 0) };
    }

    void ILoopHost<Exception>.BeginStep(LoopStep step, long argument) => BeginStep(step, argument);

    void ILoopHost<Exception>.UndoRequests() => _tasks?.Undo();

    bool ILoopHost<Exception>.TryFailCall(long call, Exception failure)
    {
        LocalTasks.Caller? caller = Tasks.Remove(call);
        caller?.SetException(failure);
        return caller is not null;
    }

    void ILoopHost<Exception>.FailAllCalls(Exception failure) => Tasks.FailAll(failure);

    void ILoopHost<Exception>.Report(Exception failure, bool isOfLoop) => PrintError($"{failure.Message}\n");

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
        var caller = new LocalTasks.Caller(value => _calls.Convert<T>(value)) { Usage = usage };
        long call = Tasks.Add(caller);
        long began = _callBegan;
        BeginStep(LoopStep.Adopt, call);
        for (int streak = 1; ; streak++)
        {
            Task changed = Tasks.Changed;
            bool hasStep = streak == 1 || _driver.TryBeginStep();
            if (hasStep)
                await FinishStep(call, usage, began, blocks, cancellationToken).ConfigureAwait(false);
            if (caller.Task.IsCompleted)
                return (T)(await caller.Task.ConfigureAwait(false))!;
            TimeSpan left = _limits.Time - _host.Time.GetElapsedTime(began);
            bool isOutOfFuel = usage.Fuel >= _limits.Fuel;
            if (cancellationToken.IsCancellationRequested || left <= TimeSpan.Zero || isOutOfFuel)
            {
                Tasks.Remove(call);
                BeginStep(LoopStep.Cancel, call);
                await FinishStep(0, usage, began, blocks, CancellationToken.None).ConfigureAwait(false);
                await CatchUp(FuelUsed - usage.Fuel, blocks).ConfigureAwait(false);
                cancellationToken.ThrowIfCancellationRequested();
                throw isOutOfFuel ? _calls.LimitFor(Fault.None) : TimedOut();
            }
            if (!hasStep)
                await WaitUnlocked(Task.WhenAny(changed, caller.Task), left, blocks, cancellationToken)
                    .ConfigureAwait(false);
            else if (streak % MaxStreak == 0)
                await WaitUnlocked(Task.CompletedTask, left, blocks, cancellationToken).ConfigureAwait(false);
            if (caller.Task.IsCompleted)
                return (T)(await caller.Task.ConfigureAwait(false))!;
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
            bool hasStep = _driver.TryBeginStep();
            if (!hasStep)
                return;
            usage ??= new CallUsage();
            await FinishStep(0, usage, _callBegan, blocks, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>A step gets the fuel that its call has left, or else a whole <see cref="Limits.Fuel"/>.</summary>
    private void BeginStep(LoopStep step, long argument)
    {
        _stepOwner = step switch
        {
            LoopStep.Adopt => argument,
            LoopStep.Run => _calls.Loop.FirstReady.Call,
            _ => 0,
        };
        _fuelBeforeStep = FuelUsed;
        if (step != LoopStep.Adopt)
            BeginBudget(_limits.Fuel - (Tasks.UsageOf(_stepOwner)?.Fuel ?? 0));
        _calls.BeginStep(step, argument);
    }

    /// <param name="runner">
    /// The call whose caller runs the step. Its time and token apply only to its own tasks.
    /// </param>
    /// <param name="ofRunner">Pays for a step that belongs to no waiting call.</param>
    private async ValueTask FinishStep(
        long runner,
        CallUsage ofRunner,
        long began,
        bool blocks,
        CancellationToken cancellationToken
    )
    {
        bool isOwn = _stepOwner != 0 && _stepOwner == runner;
        CallUsage usage = Tasks.UsageOf(_stepOwner) ?? ofRunner;
        long before = _fuelBeforeStep;
        if (isOwn)
            _callBegan = began;
        try
        {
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
                _driver.Undo();
            if (isUndone)
                _undoFuel += _machine.Values.Meter.Used / UndoneBytesPerFuel;
            bool hasNextStep = _driver.FailStep(failure, isUndone);
            if (hasNextStep)
                await FinishStep(0, new CallUsage(), began, blocks, CancellationToken.None).ConfigureAwait(false);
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
        if (_driver.AbortIfOutOfMemory(request) is { } exceeded)
            throw exceeded;
        HostResultData reply = HostResultData.None;
        switch (request)
        {
            case HostCallRequest.Invalid invalid:
                reply = invalid.Error;
                break;
            case LoopRequest.StartCall call when _host.Time is VirtualEnvironment environment:
                var replied = new TaskCompletionSource<object?>();
                Tasks.Start(_calls.Host.Count + 1, _ => replied.Task);
                environment.StartCall(_calls.Host.Count + 1, call, replied.SetResult);
                reply = HostResultData.OfNumber(_calls.Host.Count + 1);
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
                reply = HostResultData.HostError("call() needs a node that runs programs, and this one runs alone");
                break;
            case LoopRequest.StartFunction when Tasks.OperationCount >= MaxTasks:
                reply = HostResultData.LimitExceeded(
                    $"the program has {MaxTasks:N0} host calls in flight, which is its limit"
                );
                break;
            case LoopRequest.StartFunction start:
                _calls.Effects.Add(start.Name);
                Tasks.Start(_calls.Host.Count + 1, token => StartHostCall(start, token));
                reply = HostResultData.OfNumber(_calls.Host.Count + 1);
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
                Tasks.Mark(_calls.Host.Count);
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
            TimeSpan time = timeout < left ? timeout.Value : left;
            if (await Wait(changed, time, blocks, cancellationToken).ConfigureAwait(false))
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
