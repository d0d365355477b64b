using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.Xunit2;

namespace Iridium.Actors.Tests;

/// <summary>Subscribers for programs, in whatever actor system.</summary>
internal static class Probe
{
    /// <summary>Long enough for two busy cores; only what goes wrong waits for it.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    public static TestProbe In(ActorSystem system) => new TestKit(system).CreateTestProbe();

    /// <summary>Asks for the list of programs until this one stands so in it.</summary>
    public static Task Listed(this LocalNode node, string name, Func<ProgramRow, bool> isWanted) =>
        In(node.System).AwaitAssertAsync(async () => Assert.Contains(
            ((NodeMessages.Programs)await node.Ask(new NodeMessages.List())).Nodes.SelectMany(one => one.Rows),
            row => (row.Name ?? row.Program) == name && isWanted(row)), Bound);

    /// <summary>The next message of this kind; others are passed over.</summary>
    public static async Task<T> Next<T>(this TestProbe probe) =>
        (T)await probe.FishForMessageAsync(message => message is T, Bound);
}
