using Iridium.Palladium.Exchange;
using Iridium.Palladium.Upgrades;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Jit;
using Iridium.Vm.Values;

namespace Iridium.Palladium;

/// <summary>An initialized script. Its variables persist, and you can call its functions.</summary>
/// <remarks>
/// This type is thread-safe: concurrent calls run one at a time, and <c>async def</c> calls take turns at each
/// <c>await</c>. Background tasks run only while some call is in progress. To use several cores, start one program per
/// core. Starting takes microseconds, and the programs share the <see cref="PythonScript"/>.
/// </remarks>
public sealed partial class PythonProgram
{
    /// <summary>
    /// Dead registers and caches can keep a call's temporary values alive until the next call, which may never come.
    /// Releasing them empties the caches, so only a call that has allocated this much ends with it.
    /// </summary>
    private const long LargeCallBytes = 4 << 20;

    /// <summary>
    /// The program that is currently calling the host. Used to detect a reentrant call, which would deadlock.
    /// </summary>
    private static readonly AsyncLocal<PythonProgram?> Calling = new();

    private readonly SemaphoreSlim _callLock = new(1);
    private PythonMachine _machine;
    private readonly Limits _limits;
    private readonly PythonHost _host;
    private readonly IEngine _engine;
    private PythonCalls _calls;
    private readonly List<VmEffect> _effects = [];
    private TestFakes? _fakes;

    /// <summary>
    /// The host failed during the latest call, so the machine has to be restored before it is used again.
    /// </summary>
    private bool _needsRollBack;

    private int _version = 1;
    private long _fuelEnd;
    private long _callBegan;

    internal PythonProgram(VerifiedImage image, string name, Limits limits, PythonHost host, HostFunctions? functions)
    {
        _machine = new PythonMachine(image, limits.ForMachine()) { Backstop = new ThreadBackstop() };
        _limits = limits;
        _host = host;
        // It compiles on the thread pool, so that no call waits for it.
        _engine = host.Engine ?? new JitEngine(static compile => Task.Run(compile));
        _calls = new PythonCalls(_machine, limits, host.Json, functions);
        _driver = new LoopDriver<Exception>(this);
        _machine.Values.SetVariable("__name__", name);
    }

    /// <summary>Tests replace it, to make the host fail.</summary>
    internal IBackstop? Backstop
    {
        set => _machine.Backstop = value;
    }

    /// <summary>Runs the top-level code, once, before any call.</summary>
    internal async ValueTask RunTopLevelCode(bool blocks, CancellationToken cancellationToken)
    {
        BeginBudget(_limits.Fuel);
        await Finish(blocks, cancellationToken, isTopLevel: true).ConfigureAwait(false);
    }

    /// <summary>Returns the fakes of the test that this program runs.</summary>
    internal TestFakes ShareFakes(CancellationToken cancellationToken) => _fakes = new TestFakes(_machine, _calls, () =>
        {
            if (Finish(blocks: true, cancellationToken).AsTask().GetAwaiter().GetResult() != TurnState.Running)
                throw PythonCalls.ExitOf(_machine.State.Code);
        });

    /// <summary>Calls a function of the script.</summary>
    /// <typeparam name="T">The type to convert the result to.</typeparam>
    /// <param name="function">The function's name. Imported and assigned callables can also be called.</param>
    /// <param name="arguments">
    /// The positional arguments, which are copied: numbers, strings, dates, lists, dictionaries, records or JSON.
    /// </param>
    /// <returns>A copy of the result. For a generator, its items.</returns>
    /// <exception cref="MissingFunctionException">The script has no such function.</exception>
    /// <exception cref="UncaughtException">The function raised an exception.</exception>
    /// <exception cref="LimitException">
    /// The call exceeded a limit and was aborted. The program can be called again.
    /// </exception>
    /// <exception cref="InvalidResultException">The result cannot be copied as a <typeparamref name="T"/>.</exception>
    /// <exception cref="HostFailureException">
    /// This process ran out of memory or stack, or Iridium has a bug. The call is undone, and the program can be called
    /// again.
    /// </exception>
    public T Call<T>(string function, params ReadOnlySpan<object?> arguments) =>
        Call<T>(function, CancellationToken.None, arguments);

    /// <exception cref="OperationCanceledException">The call was canceled. The program can be called again.</exception>
    /// <inheritdoc cref="Call{T}(string, ReadOnlySpan{object?})"/>
    public T Call<T>(string function, CancellationToken cancellationToken, params ReadOnlySpan<object?> arguments) =>
        Call<T>(function, arguments.ToArray(), blocks: true, cancellationToken).GetAwaiter().GetResult();

    /// <summary>
    /// Like <see cref="Call{T}(string, ReadOnlySpan{object?})"/>, but does not block a thread while an asynchronous
    /// host function runs.
    /// </summary>
    public Task<T> CallAsync<T>(string function, params object?[] arguments) =>
        CallAsync<T>(function, CancellationToken.None, arguments);

    /// <inheritdoc cref="CallAsync{T}(string, object?[])"/>
    public Task<T> CallAsync<T>(string function, CancellationToken cancellationToken, params object?[] arguments) =>
        Call<T>(function, arguments, blocks: false, cancellationToken).AsTask();

    /// <summary>Like <see cref="Call{T}(string, ReadOnlySpan{object?})"/>, but returns an untyped result.</summary>
    /// <returns>
    /// Null, a bool, long, double or string, or a collection such as a list or a dictionary with string keys.
    /// </returns>
    public object? Call(string function, params ReadOnlySpan<object?> arguments) => Call<object?>(function, arguments);

    /// <summary>The names of the functions that the script defines, in definition order.</summary>
    public IReadOnlyList<string> Functions => [.. _calls.Functions];

    /// <summary>Returns a copy of a module variable.</summary>
    /// <exception cref="KeyNotFoundException">The variable does not exist.</exception>
    public T Get<T>(string variable)
    {
        using HeldLock held = Enter(variable);
        RollBackIfNeeded();
        return _calls.Get<T>(variable);
    }

    /// <summary>Sets a module variable, creating it if necessary.</summary>
    public void Set(string variable, object? value)
    {
        using HeldLock held = Enter(variable);
        RollBackIfNeeded();
        _calls.Set(variable, value);
        _calls.Loop.NoteChange();
    }

    /// <summary>
    /// Replaces the program's code with a new version and keeps its state, including suspended tasks and generators.
    /// </summary>
    /// <param name="script">The new version. Its host functions replace the old version's.</param>
    /// <param name="prune">
    /// Whether changed variables that the new version no longer binds are deleted instead of set aside.
    /// </param>
    /// <param name="cancellationToken">Aborts the upgrade, and leaves the program as it was.</param>
    /// <returns>What changed, what was kept, and warnings about outcomes that might not be intended.</returns>
    /// <remarks>
    /// Constants and definitions get their new values, other variables keep theirs, and new <c>@migration</c> functions
    /// run once; see docs/write-scripts/changing-running-code.md. The top-level code and each migration get
    /// <see cref="Limits.Fuel"/>. They print nothing and cannot call the host.
    /// </remarks>
    /// <exception cref="InvalidScriptException">The script has errors.</exception>
    /// <exception cref="UpgradeRejectedException">
    /// The state does not fit the new version, or its code failed. The program is unchanged.
    /// </exception>
    public UpgradeReport Upgrade(PythonScript script, bool prune = false, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(script);
        using HeldLock held = Enter(nameof(Upgrade));
        RollBackIfNeeded();
        _calls.EndCall();
        UpgradeResult result = Upgrader.Run(
            new UpgradeRequest(_machine, script.Verified, new StandaloneUpgradeHost(ReplyTo))
            {
                OldVersionNumber = _version,
                Fuel = _limits.Fuel,
                Prune = prune,
                CancellationToken = cancellationToken,
            }
        );
        if (result is UpgradeResult.Rejected rejected)
            throw new UpgradeRejectedException(rejected.Reason, rejected.Traceback);
        var upgraded = (UpgradeResult.Upgraded)result;
        upgraded.Machine.Backstop = _machine.Backstop;
        HostCalls before = _calls.Host;
        _calls = new PythonCalls(upgraded.Machine, _limits, _host.Json, script.Host);
        (_calls.Host.Program, _calls.Host.Count) = (before.Program, before.Count);
        _machine = upgraded.Machine;
        _version = _version + 1;
        _calls.Loop.NoteChange();
        return upgraded.Report;
    }

    private HeldLock Enter(string wanted)
    {
        RejectNested(wanted);
        _callLock.Wait();
        return new HeldLock(_callLock);
    }

    private readonly struct HeldLock(SemaphoreSlim semaphore) : IDisposable
    {
        public void Dispose() => semaphore.Release();
    }

    private void RejectNested(string wanted)
    {
        if (Calling.Value == this)
            throw new InvalidOperationException(
                $"{wanted} cannot be used from one of the same program's host callbacks, because that would deadlock."
            );
    }

    private async ValueTask<T> Call<T>(
        string function,
        object?[] arguments,
        bool blocks,
        CancellationToken cancellationToken
    )
    {
        RejectNested(function);
        if (blocks)
            _callLock.Wait(cancellationToken);
        else
            await _callLock.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            RollBackIfNeeded();
            long fuelBefore = FuelUsed;
            long bytesBefore = _calls.ChargedBytes;
            _reportedBytes = 0;
            if (_calls.Loop.Exists)
                await CatchUp(fuelBefore, blocks).ConfigureAwait(false);
            BeginBudget(_limits.Fuel);
            _calls.Begin(function, arguments);
            TurnState state = await Finish(blocks, cancellationToken).ConfigureAwait(false);
            T result =
                state == TurnState.ReturnedCoroutine
                    ? await RunTask<T>(blocks, cancellationToken).ConfigureAwait(false)
                    : _calls.Convert<T>(_machine.Values.Result);
            if (_calls.Loop.Exists)
                await CatchUp(fuelBefore, blocks).ConfigureAwait(false);
            if (_calls.ChargedBytes - bytesBefore >= LargeCallBytes)
                _calls.ReleaseGarbage();
            return result;
        }
        catch (HostFailureException)
        {
            _effects.Clear();
            _needsRollBack = true;
            throw;
        }
        catch (Exception exhausted) when (exhausted is OutOfMemoryException or InsufficientExecutionStackException)
        {
            // Outside the engine, such as while a snapshot is taken: the machine itself is intact.
            _calls.Abandon();
            throw new HostFailureException("The host ran out of memory or stack.", exhausted);
        }
        finally
        {
            _tasks?.Signal();
            _callLock.Release();
        }
    }

    private void RollBackIfNeeded()
    {
        if (!_needsRollBack)
            return;
        _driver.Undo();
        _needsRollBack = false;
    }

    /// <summary>Starts counting the fuel and the time of a call or step.</summary>
    private void BeginBudget(long fuel)
    {
        _fuelEnd = _machine.FuelUsed + Math.Min(fuel, long.MaxValue / 2);
        _callBegan = _host.Time.GetTimestamp();
        _tasks?.Mark(_calls.Host.Count);
    }

    /// <summary>Runs the machine and replies to its requests, until the driver ends the call or step.</summary>
    private async ValueTask<TurnState> Finish(bool blocks, CancellationToken cancellationToken, bool isTopLevel = false)
    {
        TimeSpan left = _limits.Time;
        while (true)
        {
            long fuel = _fuelEnd - _machine.FuelUsed;
            TurnState state = _driver.Continue(fuel, isTopLevel, out PythonException? failure);
            if (state != TurnState.Running)
                return failure is null ? state : throw failure;
            if (_machine.PendingRequest is not { } request)
            {
                RunResult result = _engine.Run(_machine, Math.Min(_machine.Limits.SliceFuel, fuel), _effects);
                if (_effects.Count > 0)
                    Perform();
                if (!result.Ended)
                    left = CheckTimeLeft(cancellationToken);
                continue;
            }
            if (_calls.Loop.Exists)
            {
                _undoFuel = _undoFuel + RequestFuel;
                _fuelEnd = _fuelEnd - RequestFuel;
            }
            if (request.Kind != HostRequestKind.Function)
            {
                _machine.Reply(ReplyTo(request));
                continue;
            }
            var environment = _host.Time as VirtualEnvironment;
            if (_calls.Host.ReadLoopRequest(request, maxBytes: environment is null ? null : int.MaxValue) is { } ofLoop)
            {
                await Serve(ofLoop, left, blocks, cancellationToken).ConfigureAwait(false);
                continue;
            }
            string name = request.Call![0].String ?? "";
            if (_fakes?.IsEndedBy(name) == true)
                return state;
            if (environment is not null && name.StartsWith("iridium.", StringComparison.Ordinal))
            {
                _calls.CompleteHostCall(environment.Perform(name, _calls));
                continue;
            }
            if (_calls.Sleep is null)
                _calls.Effects.Add(name);
            using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            Task<object?> call = _calls.Sleep is { } time
                ? HostCalls.Sleep(time, _host.Time, cancellationToken)
                : CallHost(request, late.Token);
            if (!call.IsCompleted && left.TotalMilliseconds < int.MaxValue)
                late.CancelAfter(left);
            if (blocks)
                Task.WaitAny([call], CancellationToken.None);
            else
                await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (call.IsCanceled && !cancellationToken.IsCancellationRequested)
                throw TooLate();
            _calls.CompleteHostCall(call);
        }
    }

    /// <summary>Aborts the call or step if it was canceled, or has no time left.</summary>
    private TimeSpan CheckTimeLeft(CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            _calls.Abandon();
            cancellationToken.ThrowIfCancellationRequested();
        }
        TimeSpan left = _limits.Time - _host.Time.GetElapsedTime(_callBegan);
        // Fail immediately if the sleep is certain to exceed the time limit.
        return left > (_calls.Sleep ?? TimeSpan.Zero) ? left : throw TooLate();
    }

    private LimitException TooLate()
    {
        _driver.AbortForTime();
        return TimedOut(_calls.Effects.ToText());
    }

    private LimitException TimedOut(string effects = "") =>
        new(nameof(Limits.Time), $"The call timed out after {_limits.Time.TotalSeconds} s: see Limits.Time.{effects}");

    // A separate async method, so that its change to the AsyncLocal is undone when it returns.
    private async Task<object?> CallHost(HostRequest request, CancellationToken cancellationToken)
    {
        Calling.Value = this;
        return await _calls.Host.Begin(request, _host.Time, cancellationToken).ConfigureAwait(false);
    }

    private void Perform()
    {
        VmEffect[] effects = [.. _effects];
        _effects.Clear();
        PythonProgram? outer = Calling.Value;
        Calling.Value = this;
        try
        {
            foreach (VmEffect effect in effects)
                if (effect is VmEffect.Print print)
                    (print.IsError && _host.Errors is { } errors ? errors : _host.Output)?.Invoke(print.Text);
        }
        finally
        {
            Calling.Value = outer;
        }
    }

    private HostReply ReplyTo(HostRequest request) =>
        request.Kind switch
        {
            HostRequestKind.Line when _host.Input?.Invoke() is { } line => new HostReply.Text(line),
            HostRequestKind.Argument when (uint)request.Index < (uint)_host.Arguments.Count => new HostReply.Text(
                _host.Arguments[request.Index]
            ),
            HostRequestKind.Argument
                when _host.Environment.ElementAtOrDefault(~request.Index) is ({ } name, var value) =>
                new HostReply.Text($"{name}={value}"),
            HostRequestKind.Clock => new HostReply.Milliseconds(
                (_host.Time.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalMilliseconds
            ),
            HostRequestKind.Random => new HostReply.Number(
                (int?)_host.Random?.NextInt64(int.MinValue, 1L + int.MaxValue) ?? HostHeap.UnpredictableNumber()
            ),
            _ => new HostReply.End(),
        };
}
