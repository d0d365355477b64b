using System.Reflection;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Actors.Tests.Activations.Parts;

/// <summary>The state that the parts of one activation share, without a machine, a store or a worker.</summary>
internal sealed class TestActivation
{
    public static readonly ProgramState Idle = new() { IsLive = true, IsIdle = true };
    public static readonly ProgramState Computing = new() { IsLive = true, CanRun = true };
    public static readonly Invoke Call = new("add", [], CallMode.Call);
    public static readonly CrashRecord Suspect = new(2, DateTimeOffset.UnixEpoch, 1, IsOnProbation: true, false);

    private long _correlation;

    public TestActivation(bool isNew = false, CrashRecord? crashes = null, string name = "p")
    {
        var template = new Template { File = "p.py" };
        var record = new ProgramRecord(
            7,
            new ProgramId("tenant", name),
            Activation.OriginOf(template, "", Host.Now),
            Epoch: 0,
            new CatalogState { Status = ProgramStatus.Running },
            null
        );
        var tenant = new Tenant("tenant", Node.Options, NodeEnvironment.Default);
        Activation = new Activation(record, isNew, template, null, tenant) { Crashes = crashes };
        Row = new(Activation, record, Node.NodeId, Node.Options.Store, Node.Logger);
        Inputs = new(Activation);
        Callers = new(Activation, Host);
        Ownership = new(Activation, Row, Gate, Host);
        Steps = new(Activation, Row, Inputs, Gate, Host);
        Work = new(Activation, Steps, Inputs, Requests, Callers, Gate, Host);
        Output = new(Activation, Steps, Work, Callers, Host);
        Memory = new(Activation, Row, Steps, Work, Requests, Callers, Output, Host);
        Loader = new(Activation, Row, Node, Host);
        Batcher = new(Activation, Row, Steps, Inputs, Requests, Callers, Ownership, Output, Node, Host);
    }

    public IActivationHost Host { get; } = DispatchProxy.Create<IActivationHost, RecordingHost>();
    public RecordingHost World => (RecordingHost)Host;
    public ActivationSettings Node { get; } = new(1, "node1", 1, new(), new(), 1 << 30, NullLogger.Instance);
    public CommitGate Gate { get; } = new();
    public RequestQueue Requests { get; } = new(isNew: true);
    public Activation Activation { get; }
    public CatalogRow Row { get; }
    public StepInputs Inputs { get; }
    public ReplyRouter Callers { get; }
    public OwnershipCheck Ownership { get; }
    public StepChannel Steps { get; }
    public PendingWork Work { get; }
    public OutputFeed Output { get; }
    public MemoryUse Memory { get; }
    public ProgramLoader Loader { get; }
    public RequestBatcher Batcher { get; }

    public IEnumerable<IResponse> Responses => World.Calls<Reply>("Tell", 1).Select(reply => reply.Body);

    /// <summary>Returns an activation whose program is idle after its first step.</summary>
    public static TestActivation Running(bool isClaimed = true, CrashRecord? crashes = null, string name = "p")
    {
        var test = new TestActivation(crashes: crashes, name: name);
        test.Steps.Open(test.Loader.Open(null));
        test.Output.Open(0, test.Node);
        test.StepTo(Idle);
        if (isClaimed)
            test.Row.NoteClaimed();
        return test;
    }

    public void StepTo(ProgramState program)
    {
        Steps.Send(Steps.Next());
        Steps.Complete(program);
    }

    public void BeginCommit() => Gate.Begin(new ProgramCommit(Activation.Record, CommitKind.Append), []);

    public Request RequestOf(IRequest body) => new(Activation.Id, body) { Correlation = ++_correlation, Attempt = 1 };

    public void Queue(IRequest body) => Assert.True(Requests.TryAdd(new Requester(RequestOf(body), "sender")));
}
