using System.Collections.Immutable;
using System.Security.Cryptography;
using Akka.Actor;
using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>
/// The conversation with a node's actor, <see cref="NodeActor"/>. Each question has one answer, which goes to whoever
/// asked; what is meant for another node is forwarded there.
/// </summary>
public static class NodeMessages
{
    /// <summary>Run this program. Answered with <see cref="Spawned"/> or <see cref="SpawnRefused"/>.</summary>
    /// <param name="On">The alias of the node that runs it; null is the node asked.</param>
    /// <param name="Subscriber">Who is sent the program's <see cref="VmMessages"/>, wherever it
    /// runs. Null: it runs all the same, and its output is dropped.</param>
    public sealed record Spawn(ProgramFile Program, string? On = null, IActorRef? Subscriber = null) : IIridiumMessage;

    public sealed record Spawned(Pid Pid, string Program) : IIridiumMessage;

    /// <param name="Detail">What the reason is about: a name, a limit, the verifier's words.</param>
    public sealed record SpawnRefused(SpawnRefusal Reason, string Detail) : IIridiumMessage;

    /// <summary>List the programs of all nodes. Answered with <see cref="Programs"/> after at most
    /// <see cref="IridiumOptions.ListTimeout"/>.</summary>
    public sealed record List;

    /// <param name="Nodes">The nodes that answered, in the order of their aliases.</param>
    /// <param name="Silent">The aliases of those that did not, or cannot be reached.</param>
    public sealed record Programs(ImmutableArray<NodePrograms> Nodes, ImmutableArray<string> Silent);

    /// <summary>End a program. Answered with <see cref="Killed"/> or <see cref="RequestFailed"/>.</summary>
    public sealed record Kill(Pid Pid) : IIridiumMessage;

    public sealed record Killed(Pid Pid) : IIridiumMessage;

    /// <summary>Look into a running program, and follow it for some instructions. Answered with <see cref="Inspected"/>
    /// or <see cref="RequestFailed"/>.</summary>
    /// <param name="Steps">How many instructions to follow, at most <see cref="MessageLimits.Steps"/>.</param>
    public sealed record Inspect(Pid Pid, int Steps = 0) : IIridiumMessage;

    /// <param name="Trace">The instructions followed, a line each: address, instruction, what it changed.</param>
    /// <param name="Report">The machine behind them.</param>
    public sealed record Inspected(
        Pid Pid, string Program, ProgramState State, ImmutableArray<string> Trace, CrashReport Report)
        : IIridiumMessage;

    /// <summary>Nothing was done to this program.</summary>
    public sealed record RequestFailed(Pid Pid, RequestFailure Reason) : IIridiumMessage;
}

/// <summary>A program on its way to the machine that runs it.</summary>
/// <param name="Name">The file's name, for people.</param>
/// <param name="Image">The assembled image. The node that runs it verifies it first.</param>
public sealed record ProgramFile(string Name, byte[] Image)
{
    /// <summary>The assembled image.</summary>
    /// <exception cref="ArgumentNullException">There is none: the source did not assemble.</exception>
    public byte[] Image { get; init; } = Image
        ?? throw new ArgumentNullException(nameof(Image), "The source did not assemble.");

    /// <summary>When it is started again after its end.</summary>
    public RestartPolicy Restart { get; init; }

    /// <summary>What the program can ask for.</summary>
    public ImmutableArray<string> Arguments { get; init; } = [];

    /// <summary>Which of the modules in the image runs; empty for the first, which imports the others.</summary>
    public string Module { get; init; } = "";

    /// <summary>After its statements it answers calls of its functions, until it is ended.</summary>
    public bool Serves { get; init; }

    /// <summary>Whose programs it can reach with the module <c>iridium</c>, if it is spawned; null for the host's own.
    /// What is started has it in its name, see <see cref="ProgramName"/>.</summary>
    public string? Group { get; init; }

    internal string ImageHash => Convert.ToHexString(SHA256.HashData(Image));
}

/// <summary>When a program that ended is started again.</summary>
public enum RestartPolicy
{
    Never = 0,

    /// <summary>After a crash, but not after a halt.</summary>
    OnCrash = 1,

    Always = 2,
}

/// <summary>Why a program was not spawned.</summary>
public enum SpawnRefusal
{
    /// <summary>No member has this alias.</summary>
    UnknownNode = 1,

    /// <summary>The node is a member, but cannot be reached now.</summary>
    UnreachableNode = 2,

    /// <summary>Image, name and arguments are longer than <see cref="IridiumOptions.MaxProgramBytes"/>.</summary>
    TooLong = 3,

    /// <summary>The verifier does not admit the image.</summary>
    BadImage = 4,

    /// <summary>The node runs as many programs as it may.</summary>
    NodeFull = 5,

    /// <summary>The node is on its way out.</summary>
    Leaving = 6,

    /// <summary>An older member has the node's alias, so nobody could tell their programs apart.</summary>
    AliasTaken = 7,

    /// <summary>The program's group has as many as it may.</summary>
    GroupFull = 8,
}

/// <summary>Why something could not be done to a program.</summary>
public enum RequestFailure
{
    /// <summary>The node has, or remembers, no program of this number.</summary>
    NoSuchProgram = 1,

    AlreadyEnded = 2,
    UnknownNode = 3,
    UnreachableNode = 4,
}

/// <summary>Where a program stands.</summary>
public enum ProgramState
{
    Running = 1,

    /// <summary>It printed faster than it may, and waits.</summary>
    Throttled = 2,

    /// <summary>It ended and is about to be started again.</summary>
    Restarting = 3,

    /// <summary>It ended by itself; its code says how.</summary>
    Finished = 4,

    Crashed = 5,
    Killed = 6,

    /// <summary>The actor that ran it failed: a fault of the node, not of the program.</summary>
    Failed = 7,

    /// <summary>Its node is gone.</summary>
    Lost = 8,

    /// <summary>It wants what only others can give: a line, or a call of its functions.</summary>
    Waiting = 9,

    /// <summary>A durable program whose store is not there, or gives what cannot be read.</summary>
    Stalled = 10,

    /// <summary>A durable program that waits, and is not in memory.</summary>
    Sleeping = 11,
}

/// <summary>The programs of one node.</summary>
/// <param name="Rows">In the order of their numbers.</param>
/// <param name="Omitted">How many ended ones were left out to keep the message short.</param>
public sealed record NodePrograms(string Node, ImmutableArray<ProgramRow> Rows, int Omitted) : IIridiumMessage
{
    /// <summary>What stands for the node of durable programs that are at none.</summary>
    public const string NoNode = "the store";

    /// <summary>The same with more rows before the others, as many as fit into a message.</summary>
    internal NodePrograms Add(IReadOnlyCollection<ProgramRow> rows)
    {
        int bytes = Rows.Sum(MessageLimits.SizeOf);
        ImmutableArray<ProgramRow> more =
            [.. rows.TakeWhile(row => (bytes += MessageLimits.SizeOf(row)) <= MessageLimits.ListBytes)];
        return this with { Rows = more.AddRange(Rows), Omitted = Omitted + rows.Count - more.Length };
    }
}

/// <summary>One program in a list.</summary>
/// <param name="Code">The stop code, once it has ended.</param>
/// <param name="Instructions">Executed so far, over all its restarts; of a running one, at most a second old.</param>
/// <param name="Age">Since it was spawned; of an ended one, how long it lived.</param>
public sealed record ProgramRow(
    Pid Pid, string Program, ProgramState State, int Code, long Instructions, int Restarts, TimeSpan Age)
{
    /// <summary>The name of a durable program, which goes before its number.</summary>
    public string? Name { get; init; }

    /// <summary>Why it is <see cref="ProgramState.Stalled"/>; or the call that it is in, and how many wait.</summary>
    public string? Detail { get; init; }
}
