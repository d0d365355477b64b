using System.Collections.Immutable;
using Akka.Actor;
using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>
/// The conversation with durable programs. A program has one name in the whole cluster; what is meant for it goes to
/// the node actor of any node, which finds it, or wakes it. Whatever was not answered in time may be said again.
/// </summary>
internal static class DurableMessages
{
    /// <summary>A reason to refuse.</summary>
    public const string NameTaken = "another program has this name";

    /// <summary>Start a program that outlives its node. Answered with <see cref="Spawned"/>, also if it is there
    /// already, or with <see cref="Refused"/>.</summary>
    /// <param name="On">The alias of the node where it shall live as long as that is there; null: any.</param>
    public sealed record Spawn(string Name, ProgramFile Program, string? On = null);

    /// <param name="IsNew">False: the same program had been spawned under this name before.</param>
    public sealed record Spawned(string Name, bool IsNew);

    /// <summary>Nothing was done.</summary>
    public sealed record Refused(string Program, string Reason, bool IsStoreAway = false) : IIridiumMessage;

    /// <summary>What is for one program, wherever it lives.</summary>
    public interface IForProgram : IIridiumMessage
    {
        string Program { get; }
    }

    /// <summary>What has one answer, and is said once: the node that is asked repeats it as often as needed.</summary>
    public interface IRequest : IForProgram;

    /// <summary>Made by that node.</summary>
    /// <param name="Identity">Of the program that had the name then: a late copy does nothing to the next one.</param>
    public sealed record Request(string Program, string Identity, IRequest Question) : IForProgram;

    /// <summary>A reason to be there: who lives runs on, and who has nothing to do still falls asleep.</summary>
    public sealed record Wake(string Program) : IForProgram, INotInfluenceReceiveTimeout;

    /// <summary>Lines to read. Answered with <see cref="InputStored"/>.</summary>
    /// <param name="From">Names the sender, who counts its inputs, and sends the next when the last one is
    /// stored.</param>
    public sealed record Input(string Program, string From, long Number, ImmutableArray<string> Lines) : IForProgram;

    public sealed record InputStored(string Program, string From, long Number) : IIridiumMessage
    {
        /// <summary>The program has ended, or was started to be called: nothing will come of the lines.</summary>
        public bool IsIgnored { get; init; }
    }

    /// <summary>Calls of its functions. Answered with <see cref="InputStored"/>, and each call with
    /// <see cref="Answer"/>, in their order. Without any it asks for the answers that were not heard.</summary>
    /// <param name="Number">Of the last call; those before it have the numbers before.</param>
    /// <param name="Heard">Answers up to this number have arrived.</param>
    public sealed record Calls(string Program, string From, long Number, ImmutableArray<FunctionCall> Items, long Heard)
        : IForProgram;

    /// <param name="Function">Empty: only whether the statements of the program have run is of interest.</param>
    public sealed record FunctionCall(
        string Function, byte[] Arguments, ImmutableArray<string> Chain, TimeSpan Timeout, bool IsOneWay);

    /// <summary>What a call has brought; it may come again.</summary>
    /// <param name="Returned">Null if it failed.</param>
    public sealed record Answer(
        string Program, string From, long Number, CallMessages.Returned? Returned, CallMessages.Failed? Failed)
        : IIridiumMessage;

    /// <summary>Which functions are there? Answered with <see cref="CallMessages.Functions"/>.</summary>
    public sealed record GetFunctions(string Program) : IRequest;

    /// <summary>Send me the output from this position on. Answered with <see cref="Follows"/>, then
    /// <see cref="Output"/>, until <see cref="Ended"/>.</summary>
    public sealed record Follow(string Program, long Position) : IForProgram;

    /// <param name="Node">The alias of the node where the program lives.</param>
    /// <param name="Process">The id of that node's process on its machine.</param>
    /// <param name="Start">The position of the oldest output that is still kept.</param>
    public sealed record Follows(string Program, string Node, int Process, long Start) : IIridiumMessage;

    /// <summary>A piece of output, at its position; its end is answered with <see cref="Seen"/>. It may come
    /// again.</summary>
    public sealed record Output(string Program, long Position, string Text) : IIridiumMessage;

    /// <summary>All output before this position has arrived. The program waits for who is far behind.</summary>
    public sealed record Seen(string Program, long Position) : IForProgram;

    /// <summary>The program has ended, and all its output was sent.</summary>
    /// <param name="RestartsIn">When it begins again; null if it is over.</param>
    public sealed record Ended(
        string Program, ProgramState State, int Code, long Instructions, TimeSpan? RestartsIn) : IIridiumMessage
    {
        /// <summary>The position behind its output: who has less asks again.</summary>
        public long Position { get; init; }
    }

    /// <summary>Live at the node of this alias, as long as it is there. Answered with <see cref="Moved"/> or
    /// <see cref="Refused"/>.</summary>
    public sealed record Move(string Program, string Node) : IRequest
    {
        /// <summary>A life has ended for it already.</summary>
        public bool WasTried { get; init; }
    }

    public sealed record Moved(string Program) : IIridiumMessage;

    /// <summary>Look into a program, and follow it for some instructions. Answered with
    /// <see cref="Inspected"/>.</summary>
    public sealed record Inspect(string Program, int Steps) : IRequest;

    /// <param name="Trace">The instructions followed, a line each.</param>
    /// <param name="Report">The machine behind them.</param>
    public sealed record Inspected(
        string Program, ProgramState State, ImmutableArray<string> Trace, CrashReport Report) : IIridiumMessage;

    /// <summary>Have all durable programs leave this node, and take no more. Answered with
    /// <see cref="Drained"/>.</summary>
    public sealed record Drain(string Node) : IIridiumMessage;

    public sealed record Drained(string Node) : IIridiumMessage;

    /// <summary>End a program, if it runs, and forget it: its name is free again. Answered with
    /// <see cref="Removed"/>.</summary>
    public sealed record Remove(string Program) : IRequest;

    public sealed record Removed(string Program) : IIridiumMessage;

    /// <summary>A node tells the others which store it has. All must have the same.</summary>
    public sealed record HasStore(string Node, string Id) : IIridiumMessage;

    /// <summary>On the event stream: this node runs no durable programs, and why.</summary>
    public sealed record NoStore(string Reason);

    /// <summary>Asked of the node here: a copy of a program that goes back in what is kept of its past. Answered with
    /// <see cref="ProgramHistory"/>, <see cref="NoSuchProgram"/> or <see cref="Refused"/>.</summary>
    /// <param name="Program">Its name.</param>
    /// <param name="Reached">The instructions that it has told last: there the copy stands at first.</param>
    public sealed record GetHistory(string Program, long Reached);

    /// <summary>There is none of this name.</summary>
    public sealed record NoSuchProgram(string Program) : IIridiumMessage;
}
