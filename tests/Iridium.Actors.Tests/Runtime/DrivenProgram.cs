using System.Runtime.CompilerServices;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library;
using Iridium.Runtime.Deployments;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>One durable program of a <see cref="RuntimeDriver"/>. Its commits take effect at once.</summary>
internal sealed class DrivenProgram
{
    private static readonly ConditionalWeakTable<VerifiedImage, VerifiedImage> Reloaded = [];

    private readonly RuntimeDriver _driver;
    private readonly long _sender;
    private readonly Dictionary<string, ProgramVersion> _versions = [];
    private readonly Queue<Action> _inputs = [];

    /// <summary>The requests that have no response yet, which a restarted runtime must be given again.</summary>
    private readonly List<DrivenRequest> _open = [];

    /// <summary>The requests for which the runtime was busy. They wait for its next commit.</summary>
    private readonly Queue<DrivenRequest> _postponed = [];

    /// <summary>All requests so far. The runtime knows each by its index.</summary>
    private readonly List<DrivenRequest> _received = [];
    private RecordedLimits _limits = new()
    {
        HeapBytes = 1 << 20,
        StackSlots = 1 << 12,
        CallFuel = 1_000_000,
        OutputBytes = 1 << 20,
        PayloadBytes = 1 << 20,
        CallTimeout = 30_000,
    };
    private UpgradeOffer? _offer;
    private bool _skipsCall;

    /// <summary>A deadline can stay due until the program has run, so ticks and slices take turns.</summary>
    private bool _hasTicked;

    /// <param name="sender">Identifies it to the programs that it calls.</param>
    public DrivenProgram(RuntimeDriver driver, string name, long sender, ProgramVersion code)
    {
        _driver = driver;
        _sender = sender;
        var id = ProgramId.Parse(ProgramId.DefaultTenant, name);
        Context = new ProgramContext(id, code.Template, code.Image, new IridiumOptions().ForRuntime())
        {
            OtherVersions = _versions,
        };
        Runtime = ProgramRuntime.Create(Context, secret: [.. BitConverter.GetBytes(sender), .. new byte[8]], _limits);
    }

    public ProgramContext Context { get; }

    public DrivenHost Host { get; } = new();

    public ProgramRuntime Runtime { get; private set; }

    public RecordedJournal Journal { get; } = new();

    /// <summary>Decides whether to commit a snapshot now.</summary>
    public Func<bool> WantsSnapshot { get; set; } = () => false;

    /// <summary>Called after each step.</summary>
    public Action<ProgramRuntime>? Observer { get; set; }

    /// <summary>Whether it takes no steps until <see cref="Restart"/>.</summary>
    public bool IsDown { get; set; }

    /// <summary>The number that the driver has given to its latest step.</summary>
    public int LastStep { get; private set; }

    /// <summary>Null if it has nothing to do. Computing comes last, because only that can go on forever.</summary>
    public Action? NextStep =>
        Runtime switch
        {
            _ when IsDown => null,
            { IsRecovering: true } => RunSlice,
            { IsLive: false } => Activate,
            _ when Runtime.NeedsCommit || Runtime.Output.UntakenCharacters > 0 || WantsSnapshot() => Commit,
            _ when _inputs.Count > 0 => () => _inputs.Dequeue()(),
            { CanRun: true } when _hasTicked => RunSlice,
            _ when Runtime.NextWakeUp <= _driver.Now => Tick,
            { CanRun: true } => RunSlice,
            _ => null,
        };

    public void TakeStep()
    {
        NextStep!();
        LastStep = _driver.Steps;
        TakeUpgrade();
        Observer?.Invoke(Runtime);
        while (Runtime.TryTakeEffect(out ProgramEffect? effect))
            Perform(effect);
    }

    public void Receive(DrivenRequest request)
    {
        _received.Add(request);
        _open.Add(request);
        Enqueue(request);
    }

    public void LimitCallFuel(int fuel)
    {
        _limits = new RecordedLimits(_limits) { CallFuel = fuel };
        if (Runtime.IsLive)
            Runtime.Execution.SetLimits(_limits);
    }

    /// <summary>Offers a version, also after a restart.</summary>
    public void Deploy(ProgramVersion target)
    {
        _offer = new UpgradeOffer(target, []);
        if (Runtime.IsLive)
            Runtime.Upgrades.Offer(_offer);
    }

    /// <summary>
    /// Keeps the code that an upgrade has linked. As on a node, a restart loads its own copy of that image.
    /// </summary>
    public UpgradeOutcome? TakeUpgrade()
    {
        UpgradeOutcome? outcome = Runtime.Upgrades.TakeOutcome();
        if (outcome?.Code is not { } code)
            return outcome;
        bool isLinked = code.Image.Values!.Functions.Length != code.Image.Values!.Own.Functions;
        _versions[code.Template.Hash] = isLinked ? code with { Image = Reloaded.GetValue(code.Image, Reload) } : code;
        return outcome;
    }

    /// <summary>Replaces the runtime with one that is recovered from the journal.</summary>
    /// <param name="skipsCall">Whether the call that is running then fails, as when an operator skips it.</param>
    /// <param name="isFailover">Whether its node has crashed.</param>
    public void Restart(bool skipsCall = false, bool isFailover = false)
    {
        Runtime = Journal.Recover(Context with { IsFailover = isFailover });
        IsDown = false;
        _skipsCall = skipsCall;
        _inputs.Clear();
        _postponed.Clear();
        _open.ForEach(Enqueue);
    }

    private static VerifiedImage Reload(VerifiedImage image) =>
        Verifier.Verify(image.ToBytes(), Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!;

    private void Enqueue(DrivenRequest request) =>
        _inputs.Enqueue(() =>
        {
            CallResult? stored = Runtime.Requests.KeyToLookUp(request.Request) is { } key
                ? Journal.FindResult(key)
                : null;
            Runtime.Requests.Handle(
                new DeliveredRequest(_received.IndexOf(request), request.Request, Stored: stored),
                _driver.Now
            );
        });

    private void Tick()
    {
        Runtime.Tick(_driver.Now);
        _hasTicked = true;
    }

    private void RunSlice()
    {
        Runtime.RunSlice(_driver.Engine, _driver.SliceFuel, _driver.Now, _driver.PausesBetweenSteps);
        _hasTicked = false;
    }

    private void Activate()
    {
        Runtime.Activate(_driver.Now, _skipsCall);
        Runtime.Execution.SetLimits(_limits);
        if (_offer is not null)
            Runtime.Upgrades.Offer(_offer);
    }

    private void Commit()
    {
        Journal.Write(Runtime.TakeCommit(WantsSnapshot()));
        Runtime.Committed();
        while (_postponed.TryDequeue(out DrivenRequest? request))
            Enqueue(request);
    }

    private void Perform(ProgramEffect effect)
    {
        switch (effect)
        {
            case ProgramEffect.Respond respond:
                Respond(_received[(int)respond.Requester], respond.Response);
                break;
            case ProgramEffect.CallHost call:
                _inputs.Enqueue(() => Runtime.CompleteHostCall(call.Number, CallHost(call), _driver.Now));
                break;
            case ProgramEffect.Send send:
                Send(send);
                break;
        }
    }

    private void Respond(DrivenRequest request, IResponse response)
    {
        bool resultFollows =
            response is Accepted && request.Request.Body is Invoke { Mode: CallMode.Call } or GetResult;
        if (response is Busy)
        {
            _postponed.Enqueue(request);
        }
        else if (!resultFollows)
        {
            _open.Remove(request);
            request.Complete(response);
        }
    }

    private HostResultData CallHost(ProgramEffect.CallHost call) =>
        call.Request is HostCallRequest.HostFunction function
            ? Host.Call(function, new IdempotencyKey(call.Cause))
            : _driver.Node!(this, call.Request);

    private void Send(ProgramEffect.Send send)
    {
        ProgramRuntime caller = Runtime;
        _driver.Deliver(
            new DrivenRequest(send.Program, send.Invoke, _sender, send.Number, send.Acknowledged)
            {
                Completed = Complete,
            }
        );

        // A restarted runtime sends the message again, and gets its own response.
        void Complete(IResponse response)
        {
            if (Runtime == caller)
                _inputs.Enqueue(() => caller.CompleteMessage(send.Number, response, _driver.Now));
        }
    }
}
