using System.Collections.Immutable;
using Akka.Actor;

namespace Iridium.Actors.Tests;

/// <summary>One of every message between nodes, with everything in it that it can hold.</summary>
internal static class SampleMessages
{
    private static readonly Pid Pid = new("node2", 3);

    public static ImmutableArray<IIridiumMessage> All(IActorRef subscriber) =>
    [
        new ClusterMessages.Hello("node1", long.MaxValue, Joining: true),
        new ClusterMessages.HelloAck("node1", 7),
        new ClusterMessages.HelloRefused(JoinRefusal.AliasTaken, "akka.tcp://iridium@h:1"),
        new NodeMessages.Spawn(
            new ProgramFile("a.iasm", [1, 2, 0, 255])
            {
                Restart = RestartPolicy.Always, Arguments = ["", "tab\tand 👩‍👩‍👧", new string('x', 5000)],
            },
            "node2", subscriber),
        new NodeMessages.Spawned(Pid, "a.iasm"),
        new NodeMessages.SpawnRefused(SpawnRefusal.NodeFull, "10000"),
        new NodeMessages.SpawnRefused(SpawnRefusal.GroupFull, "acme may have 2"),
        new ListHere(),
        new NodePrograms(
            "node2", [new(Pid, "ü 🎉", ProgramState.Crashed, -2, long.MaxValue, 4, TimeSpan.FromTicks(12345))], 6),
        new NodeMessages.Kill(Pid),
        new NodeMessages.Killed(Pid),
        new NodeMessages.RequestFailed(Pid, RequestFailure.NoSuchProgram),
        new NodeMessages.Inspect(Pid, 20),
        new NodeMessages.Inspected(Pid, "a.iasm", ProgramState.Running, ["    72  inc $0   $0=1"], SampleReports.Crash),
        new CallMessages.Start("counter", new ProgramFile("counter.py", [1, 2]), "node2", subscriber),
        new CallMessages.Started("counter", Pid, IsNew: true),
        new CallMessages.StartFailed("counter", StartFailure.StatementsFailed, "ValueError"),
        new CallMessages.Call("counter", 7, "add", [1, 2], TimeSpan.FromSeconds(1), ["caller"]),
        new CallMessages.Returned(7, [1]),
        new CallMessages.Failed(7, CallFailure.Raised, "ValueError: x", "ValueError", "counter.py:1"),
        new CallMessages.End("counter"),
        new CallMessages.Ended("counter"),
        new CallMessages.GetFunctions("counter"),
        new CallMessages.Functions("counter", IsThere: true, ["add"]),
        new CallMessages.Watch("counter"),
        new DirectoryMessages.Find("counter"),
        new DirectoryMessages.Has("counter", subscriber, Pid, "A0", 2),
        new DirectoryMessages.Take(new CallMessages.Start("counter", new ProgramFile("counter.py", [])), subscriber),
        new DirectoryMessages.Taken("counter"),
        new DurableMessages.Calls("counter", "me", 3, [new("add", [1], ["caller"], TimeSpan.FromSeconds(1), false)], 2),
        new DurableMessages.Answer("counter", "me", 3, new(0, [1]), null),
        new DurableMessages.GetFunctions("counter"),
        new DurableMessages.Request("primes", "0123", new DurableMessages.Remove("primes")),
        new DurableMessages.Wake("primes"),
        new DurableMessages.Input("primes", "me", 3, ["a line", ""]),
        new DurableMessages.InputStored("primes", "me", 3),
        new DurableMessages.Follow("primes", long.MaxValue),
        new DurableMessages.Follows("primes", "node2", 48211, 7),
        new DurableMessages.Output("primes", 7, "some\ttext\n"),
        new DurableMessages.Seen("primes", 8),
        new DurableMessages.Ended("primes", ProgramState.Crashed, 2, 77, TimeSpan.FromSeconds(1)),
        new DurableMessages.Move("primes", "node1"),
        new DurableMessages.Moved("primes"),
        new DurableMessages.Refused("primes", "why"),
        new LifeMessages.Begin("primes", 3, RespectsHome: true, IsPlaced: false),
        new LifeMessages.Beginning(),
        new LifeMessages.Begun("primes", 4),
        new LifeMessages.NotBegun("primes", Exists: true, IsWorthAnotherTry: true),
        new LifeMessages.Ended("primes", IsDue: true, Exists: false),
        new LifeMessages.Failed("primes"),
        LifeMessages.End.Instance,
        new DurableMessages.Inspect("primes", 20),
        new DurableMessages.Inspected("primes", ProgramState.Running, ["    72  inc $0   $0=1"], SampleReports.Crash),
        new DurableMessages.Drain("node2"),
        new DurableMessages.Drained("node2"),
        new DurableMessages.HasStore("node2", "0123456789abcdef"),
        new DurableMessages.Remove("primes"),
        new DurableMessages.Removed("primes"),
        new DurableMessages.NoSuchProgram("primes"),
        new VmMessages.Printed(Pid, "some\ttext\n"),
        new VmMessages.Started(Pid, "a.iasm", 2),
        new VmMessages.Ended(Pid, "a.iasm", ProgramState.Crashed, 2, 77, SampleReports.Crash, TimeSpan.FromSeconds(1)),
    ];
}
