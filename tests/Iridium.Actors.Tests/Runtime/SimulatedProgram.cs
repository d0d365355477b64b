using System.Text;
using Iridium.Actors.Protocol;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>
/// One durable program in the <see cref="CrashingWorld"/>, through all its activations. It checks that whatever has
/// left the program stays true after a crash, which is what the output gate is for.
/// </summary>
internal sealed class SimulatedProgram
{
    private const int StrikesBeforeSkip = 2;

    private readonly CrashingWorld _world;
    private readonly long _instance;
    private readonly StringBuilder _seen = new();
    private readonly Dictionary<long, string> _messages = [];
    private readonly SortedDictionary<int, (ProgramStatus Status, int Code, long Fuel)> _exits = [];
    private readonly SortedDictionary<long, string> _failures = [];
    private readonly HashSet<CallKey> _replied = [];
    private readonly Dictionary<string, ProgramVersion> _versions = [];
    private readonly List<Action> _hostCalls = [];
    private readonly List<ReportedFailure> _uncommittedFailures = [];
    private IEngine _engine = Interpreter.Instance;
    private RuntimeCommit? _commit;
    private int _failuresInCommit;
    private bool _isWritten;
    private bool _isClaimed;
    private bool _isSkipping;
    private int _strikes;
    private UpgradeOffer? _offer;

    public SimulatedProgram(CrashingWorld world, string name, long instance, ProgramVersion code)
    {
        (_world, _instance) = (world, instance);
        Context = new ProgramContext(
            ProgramId.Parse(ProgramId.DefaultTenant, name),
            code.Template,
            code.Image,
            world.Options.ForRuntime()
        )
        {
            OtherVersions = _versions,
        };
        Sender = NewSender();
    }

    public ProgramContext Context { get; }

    public SimulatedHost Host { get; } = new();

    public SimulatedStore Store { get; } = new();

    public SimulatedSender Sender { get; private set; }

    /// <summary>Null between a crash and the next activation.</summary>
    public ProgramRuntime? Runtime { get; private set; }

    public RecordedLimits Limits { get; private set; } =
        new()
        {
            HeapBytes = 1 << 20,
            StackSlots = 1 << 12,
            CallFuel = 1_000_000,
            OutputBytes = 1 << 20,
            PayloadBytes = 1 << 20,
            CallTimeout = 30_000,
        };

    /// <summary>Decides whether a commit has a snapshot, apart from the random ones.</summary>
    public Func<bool> WantsSnapshot { get; set; } = () => false;

    /// <summary>Called after everything that the runtime does.</summary>
    public Action<ProgramRuntime>? Observer { get; set; }

    public bool IsLive => Runtime is { IsLive: true };

    /// <summary>The output that subscribers have seen.</summary>
    public string Output => _seen.ToString();

    public string Exits => string.Join(", ", _exits.Values.Select(exit => $"{exit.Status} {exit.Code}"));

    public string Failures => string.Join(", ", _failures.Values);

    public void ChangeLimits(Action<RecordedLimits> change)
    {
        change(Limits = Limits.Clone());
        if (IsLive)
            Runtime!.SetLimits(Limits);
    }

    public void Deploy(string source) =>
        Deploy(
            new ProgramVersion(
                new Template(Context.Template) { Version = (_offer?.Version ?? 0) + 1 },
                Host.Compile(source)
            )
        );

    /// <summary>Offers this and every later activation a version.</summary>
    public void Deploy(ProgramVersion target)
    {
        _offer = new UpgradeOffer(target, []);
        if (IsLive)
            Runtime!.Upgrades.Offer(_offer);
    }

    /// <summary>
    /// Keeps the code that an upgrade has linked. As on a node, a later activation loads its own copy of that image.
    /// </summary>
    public UpgradeOutcome? TakeUpgrade()
    {
        UpgradeOutcome? outcome = Runtime!.Upgrades.TakeOutcome();
        if (outcome?.Code is { } code)
            _versions[code.Template.Hash] =
                code.Image.Values!.Functions.Length == code.Image.Values.Own.Functions
                    ? code
                    : code with
                    {
                        Image = SimulatedHost.Reload(code.Image),
                    };
        return outcome;
    }

    /// <summary>
    /// Drops the activation. A commit in flight is lost, unless the store has written it without acknowledging it.
    /// </summary>
    public void Crash()
    {
        (Runtime, _commit, _isWritten, _isClaimed, _isSkipping, _world.HasChanged) = (
            null,
            null,
            false,
            false,
            false,
            true
        );
        _hostCalls.Clear();
        _uncommittedFailures.Clear();
        Sender.Discard();
        Sender = NewSender();
    }

    public IEnumerable<Action> PossibleSteps()
    {
        if (Runtime is not { } runtime)
        {
            yield return Load;
            yield break;
        }
        if (runtime.CanRun)
            yield return () =>
                Do(() => runtime.RunSlice(_engine, _world.PickFuel(), _world.Now, _world.PausesBetweenSteps));
        if (!runtime.IsLive)
        {
            if (!runtime.IsRecovering)
                yield return () => Do(Activate);
            yield break;
        }
        if (runtime.NextWakeUp <= _world.Now)
            yield return () => Do(() => runtime.Tick(_world.Now));
        if (_hostCalls.Count > 0)
            yield return () => Do(TakeAnyHostCall());
        if (_commit is not null)
            yield return _isWritten ? () => Do(Acknowledge) : Write;
        else if (
            runtime.NeedsCommit
            || _uncommittedFailures.Count > 0
            || (runtime.UnstoredOutput > 0 && (runtime.IsIdle || _world.OnceIn(4)))
            || WantsSnapshot()
            || _world.OnceIn(20)
        )
            yield return () =>
                Do(() =>
                    (_commit, _failuresInCommit) = (
                        runtime.TakeCommit(WantsSnapshot() || _world.OnceIn(5)),
                        _uncommittedFailures.Count
                    )
                );
    }

    public void Handle(Requester requester) =>
        Do(() =>
            Runtime!.Handle(
                requester,
                _world.Now,
                Runtime.KeyToLookUp(requester.Request) is { } key ? Store.FindResult(key) : null
            )
        );

    /// <summary>Checks that nothing is held back, and that the store alone leads to the same machine.</summary>
    public void CheckIdle()
    {
        Assert.True(Runtime is { IsSettled: true, IsIdle: true });
        IExecutionState live = Runtime.Execution;
        // A termination does not wait for output that an earlier activation had released to be printed again.
        if (live.Status == ProgramStatus.Terminated)
            Assert.StartsWith(Store.Output, Output, StringComparison.Ordinal);
        else
            Assert.Equal(Output, Store.Output);
        Assert.Equal(Store.Output.Length, Runtime.OutputEnd);
        ProgramRuntime copy = Store.Recover(Context);
        while (copy.RunCopy(Interpreter.Instance, 100_000))
            continue;
        Assert.Equal(
            (live.Fuel, live.Calls, live.Run, Runtime.OutputEnd),
            (copy.Execution.Fuel, copy.Execution.Calls, copy.Execution.Run, copy.OutputEnd)
        );
        Assert.Equal(Snapshot.Take(live.Current!.Machine), Snapshot.Take(copy.Execution.Current!.Machine));
    }

    private SimulatedSender NewSender() =>
        new(_world, _instance, (number, response) => Do(() => Runtime!.CompleteMessage(number, response, _world.Now)));

    private void Load()
    {
        _engine = _world.PickEngine();
        byte[] secret = new byte[16];
        _world.Random.NextBytes(secret);
        Do(() =>
            Runtime = Store.Entries.Count == 0 ? ProgramRuntime.Create(Context, secret, Limits) : Store.Recover(Context)
        );
        Runtime!.IsCautious = _strikes > 0;
    }

    private void Activate()
    {
        Assert.True(
            Runtime!.Execution.Calls >= _replied.Count,
            "The replay has not reached a call whose result had left."
        );
        _isSkipping = _strikes >= StrikesBeforeSkip;
        // What a skipped call had printed is kept only as far as it was stored.
        if (_isSkipping && Runtime!.Execution.Current!.Function is not null)
            _seen.Length = Math.Max(Store.Output.Length, (int)Runtime.OutputEnd);
        Runtime!.Activate(_world.Now, _isSkipping);
        Runtime.SetLimits(Limits);
        if (_offer is not null)
            Runtime.Upgrades.Offer(_offer);
    }

    private void Write()
    {
        Store.Write(_commit!);
        foreach (OutputChunk chunk in _commit!.Output)
            See(chunk);
        foreach ((long count, ProgramFailure failure) in _uncommittedFailures.Take(_failuresInCommit))
            _failures.TryAdd(count, $"{failure.Function} {failure.Type}".Trim());
        _uncommittedFailures.RemoveRange(0, _failuresInCommit);
        if (_isSkipping)
            _strikes = 0;
        (_isWritten, _isSkipping) = (true, false);
    }

    private void Acknowledge()
    {
        (_commit, _isWritten, _isClaimed) = (null, false, true);
        Runtime!.Committed();
    }

    private void Do(Action step)
    {
        step();
        if (Runtime is not { } runtime)
            return;
        TakeUpgrade();
        Observer?.Invoke(runtime);
        while (runtime.TryTakeEffect(out ProgramEffect? effect))
            Perform(effect);
        _uncommittedFailures.AddRange(runtime.TakeFailures().Where(one => one.Count > 0));
    }

    private void Perform(ProgramEffect effect)
    {
        Assert.True(
            _isClaimed || effect is ProgramEffect.Print,
            $"{effect} left before the activation's first commit."
        );
        switch (effect)
        {
            case ProgramEffect.Respond respond:
                if (
                    respond is
                    { Response: Returned, To.Request: { Body: Invoke { Function.Length: > 0 } invoke } request }
                )
                    _replied.Add(CallKey.Of(request.Sender, request.Number, invoke.IdempotencyKey));
                _world.Reply(respond.To, respond.Response);
                break;
            case ProgramEffect.Print print:
                See(print.Chunk);
                break;
            case ProgramEffect.CallHost { Request: not HostCallRequest.HostFunction } ofNode:
                _hostCalls.Add(() =>
                    Runtime!.CompleteHostCall(ofNode.Number, _world.Node!(this, ofNode.Request), _world.Now)
                );
                break;
            case ProgramEffect.CallHost call:
                CallHost(call);
                break;
            case ProgramEffect.Send send:
                // The mode is left out: a call that has timed out is repeated as a one-way call.
                string message = $"{send.Program} {send.Invoke.Function} {Convert.ToHexString(send.Invoke.Arguments)}";
                if (!_messages.TryAdd(send.Number, message))
                    Assert.Equal(_messages[send.Number], message);
                Sender.Submit(
                    new SimulatedSender.Exchange(send.Program, send.Number, send.Invoke)
                    {
                        Acknowledged = send.Acknowledged,
                    }
                );
                break;
            case ProgramEffect.Abandon abandon:
                Sender.Detach(abandon.Number);
                break;
            case ProgramEffect.Exited { Exit: var exit }:
                if (
                    !_exits.TryAdd(exit.Run, (exit.Status, exit.Code, exit.Fuel))
                    && exit.Status != ProgramStatus.Terminated
                )
                    Assert.Equal(_exits[exit.Run], (exit.Status, exit.Code, exit.Fuel));
                break;
        }
    }

    /// <summary>Host calls complete in random order.</summary>
    private Action TakeAnyHostCall()
    {
        int index = _hostCalls.Count == 1 ? 0 : _world.Random.Next(_hostCalls.Count);
        Action call = _hostCalls[index];
        _hostCalls.RemoveAt(index);
        return call;
    }

    private void CallHost(ProgramEffect.CallHost call)
    {
        if (Host.Perform(call) is { } result)
        {
            _hostCalls.Add(() => Runtime!.CompleteHostCall(call.Number, result, _world.Now));
            return;
        }
        _hostCalls.Add(() =>
        {
            _strikes++;
            Crash();
        });
    }

    private void See(OutputChunk chunk)
    {
        Assert.InRange(chunk.Offset, 0, _seen.Length);
        int repeated = (int)Math.Min(_seen.Length - chunk.Offset, chunk.Text.Length);
        Assert.Equal(_seen.ToString((int)chunk.Offset, repeated), chunk.Text[..repeated]);
        _seen.Append(chunk.Text[repeated..]);
    }
}
