using Akka.Actor;
using Akka.TestKit;
using Google.Protobuf;
using Iridium.Actors.Records;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;

namespace Iridium.Actors.Tests;

/// <summary>Lives of durable programs on a store of their own, begun by hand: so there can be two of one
/// program.</summary>
internal sealed class StoreNode : LocalNode
{
    private StoreNode(TestStore store)
        : base($"iridium.store {{ location = \"{store.Location}\", save-interval = 1h }}")
    {
        Store = store;
        Host = new DurableHost(new ProgramStore(store.Location), new IridiumOptions().Read(Config),
            Interpreter.Instance, "node1", "node1#1");
    }

    public TestStore Store { get; }

    public DurableHost Host { get; }

    public static async Task<StoreNode> Start()
    {
        var node = new StoreNode(new TestStore());
        await node.Host.Store.Create();
        return node;
    }

    public Task<StoredProgram> Add(string name, string source)
    {
        byte[] image = Assemble(source).Image;
        var definition = new Definition
        {
            Image = ByteString.CopyFrom(Verifier.Verify(image).Image!.Hash.Span), Arguments = { "9" },
            Id = ByteString.CopyFrom(new byte[16]), HeapBytes = 1 << 16, StackSlots = 1 << 10,
        };
        return Host.Store.Add(name, definition, image);
    }

    /// <summary>Begins the program's next life, whatever became of the last.</summary>
    /// <param name="front">Stands for the program, and hears how it stands.</param>
    public async Task<IActorRef> Begin(string name, TestProbe front)
    {
        StoredProgram program = (await Host.Store.Find(name))!;
        Assert.True(await Host.Store.Begin(program, Host.Address));
        VerifiedImage image = await Host.ImageOf(program);
        Props life = LifeActor.Props(Host, program with { Life = program.Life + 1 }, image, front);
        return System.ActorOf(Props.Create(() => new Parent(life, front)));
    }

    /// <summary>Passes on to a life what comes for it, and to its front what it reports.</summary>
    private sealed class Parent : ReceiveActor
    {
        public Parent(Props props, IActorRef front)
        {
            IActorRef life = Context.ActorOf(props);
            ReceiveAny(message => (Sender.Equals(life) ? front : life).Forward(message));
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        Store.Dispose();
    }
}
