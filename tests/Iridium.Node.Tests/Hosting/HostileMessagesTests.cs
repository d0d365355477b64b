using System.Collections.Concurrent;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;
using Akka.Util;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Hosting;

/// <summary>
/// A foreign actor system sends the names of types that a node must not instantiate. Both run in one process, so that
/// the test sees every instantiation.
/// </summary>
public sealed class HostileMessagesTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    // The tool's serializers, beside those of the runtime.
    private readonly ShellNode _node = ShellNode.InCluster(
        "node1",
        $"akka {{ loglevel = OFF, actor {{ {ReferenceConfig.Iridium.GetConfig("akka.actor").Root} }} }}"
    );

    private readonly ActorSystem _foreign = ActorSystem.Create(
        "foreign",
        ConfigurationFactory.ParseString(
            $$"""
            akka {
              loglevel = OFF
              stdout-loglevel = OFF
              actor {
                provider = remote
                serializers { loose = "{{typeof(LooseSerializer).AssemblyQualifiedName}}" }
                serialization-bindings { "{{typeof(ByHyperion).AssemblyQualifiedName}}" = loose }
              }
              remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            }
            """
        )
    );

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_node.DisposeAsync().AsTask(), _foreign.Terminate());

    private static readonly ConcurrentBag<string> Made = [];

    /// <summary>The sender passes a string; Newtonsoft's serializer needs none.</summary>
    private sealed class ByJson
    {
        public ByJson() => Made.Add(nameof(ByJson));

        public ByJson(string text) => Text = text;

        public string? Text { get; set; }
    }

    /// <summary>Hyperion calls no constructor, but resolves such a surrogate.</summary>
    private sealed class ByHyperion : ISurrogate
    {
        public ISurrogated FromSurrogate(ActorSystem system)
        {
            Made.Add(nameof(ByHyperion));
            return system.DeadLetters;
        }
    }

    private sealed class CountedException : Exception
    {
        public CountedException(string message)
            : base(message) { }

#pragma warning disable SYSLIB0051 // This is how serializers make exceptions.
        public CountedException(SerializationInfo info, StreamingContext context)
            : base(info, context) => Made.Add(nameof(CountedException));
#pragma warning restore SYSLIB0051
    }

    private sealed class CountedActor : ReceiveActor
    {
        public CountedActor() => Made.Add(nameof(CountedActor));
    }

    /// <summary>Has the identifier of the node's own serializer, but not its allow-list.</summary>
    private sealed class LooseSerializer(ExtendedActorSystem system) : HyperionSerializer(system)
    {
        public override int Identifier => 4077;
    }

    [Fact]
    public async Task No_type_that_a_peer_names_is_instantiated_and_the_node_continues()
    {
        Address node = Akka.Cluster.Cluster.Get(_node.System).SelfAddress;
        ActorSelection target = _foreign.ActorSelection(new RootActorPath(node) / "user");
        await target.ResolveOne(Timeout);

        target.Tell(new ByJson("a message in JSON"));
        target.Tell(new ByHyperion());
        target.Tell(new Status.Failure(new CountedException("an exception")));
        _foreign.ActorOf(Props.Create<CountedActor>().WithDeploy(new Deploy(new RemoteScope(node))), "deployed");

        // A later message gets a reply, so these have been processed.
        await target.ResolveOne(Timeout);
        Assert.Empty(Made);
    }
}
