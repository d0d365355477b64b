using System.Collections.Immutable;
using Akka.Actor;
using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>
/// The conversation with started programs: those that have run their statements and answer calls of their functions.
/// Each has a name in the whole cluster, and any node's actor passes on what is for it.
/// </summary>
internal static class CallMessages
{
    /// <summary>Start a program. Answered with <see cref="Started"/> when its statements have run, or with
    /// <see cref="StartFailed"/>. The same program twice is one.</summary>
    /// <param name="On">The alias of the node that runs it; null: the one with the fewest.</param>
    /// <param name="Subscriber">Who is sent its <see cref="VmMessages"/>.</param>
    public sealed record Start(string Name, ProgramFile Program, string? On = null, IActorRef? Subscriber = null)
        : IIridiumMessage
    {
        /// <summary>It outlives its node, where there is a store.</summary>
        public bool IsDurable { get; init; }

        /// <summary>Its <see cref="ProgramSource"/>, which the node actor fills in.</summary>
        public string Source { get; init; } = "";
    }

    /// <param name="IsNew">False: it had been started before.</param>
    public sealed record Started(string Name, Pid Pid, bool IsNew) : IIridiumMessage
    {
        /// <summary>It has no number, for it may move.</summary>
        public bool IsDurable { get; init; }
    }

    /// <param name="Detail">What the reason is about: a node, the verifier's words, a traceback.</param>
    public sealed record StartFailed(string Name, StartFailure Reason, string Detail) : IIridiumMessage;

    /// <summary>What is for one program, wherever it runs.</summary>
    public interface IForStarted : IIridiumMessage
    {
        string Program { get; }
    }

    /// <summary>Call a function. Answered with <see cref="Returned"/> or <see cref="Failed"/>.</summary>
    /// <param name="Id">The answer has it too.</param>
    /// <param name="Arguments">Plain data, as <c>ProgramCalls.Arguments</c> writes them.</param>
    /// <param name="Timeout">The call is cut off then.</param>
    /// <param name="Chain">The programs that wait for the answer, the first caller first.</param>
    public sealed record Call(
        string Program, long Id, string Function, byte[] Arguments, TimeSpan Timeout, ImmutableArray<string> Chain)
            : IForStarted
    {
        /// <summary>A durable program that calls, and numbers its calls: a durable one runs each once. Empty: nobody
        /// would ever call again.</summary>
        public string From { get; init; } = "";

        /// <summary>Nobody wants its result: it is answered as soon as it has its place among those that
        /// wait.</summary>
        public bool IsOneWay { get; init; }
    }

    /// <summary>An answer to a <see cref="Call"/>.</summary>
    public interface IAnswer : IIridiumMessage
    {
        long Id { get; }

        /// <summary>The same as the answer to another call.</summary>
        IAnswer For(long id) =>
            id == Id ? this : this is Failed failed ? failed with { Id = id } : (Returned)this with { Id = id };
    }

    public sealed record Returned(long Id, byte[] Value) : IAnswer;

    /// <param name="Message">For a person, or for the program that called.</param>
    /// <param name="Type">Of the exception that the function raised; else empty.</param>
    /// <param name="Traceback">Where it was raised; else empty.</param>
    public sealed record Failed(long Id, CallFailure Reason, string Message, string Type = "", string Traceback = "")
        : IAnswer
    {
        /// <summary>For the program's output, where no caller hears of it.</summary>
        public string ToText() => (Traceback.Length > 0 ? Traceback : Message).TrimEnd('\n') + "\n";
    }

    /// <summary>End a program. Answered with <see cref="Ended"/>, also if there is none.</summary>
    public sealed record End(string Program) : IForStarted;

    public sealed record Ended(string Program, bool WasThere = true) : IIridiumMessage;

    /// <summary>Answered with <see cref="Ended"/> when the program has ended, however it did, or if there is
    /// none.</summary>
    public sealed record Watch(string Program) : IForStarted;

    /// <summary>Which functions are there? Answered with <see cref="Functions"/>.</summary>
    public sealed record GetFunctions(string Program) : IForStarted;

    /// <summary>What may programs of this node import from it? Answered with <see cref="Stubs"/>.</summary>
    public sealed record GetStubs;

    /// <param name="Modules">Files that editors and the compiler read.</param>
    public sealed record Stubs(ImmutableArray<PythonModule> Modules);

    /// <param name="IsThere">False if there is no such program.</param>
    public sealed record Functions(string Program, bool IsThere, ImmutableArray<string> Names) : IIridiumMessage;
}

/// <summary>Why a program was not started.</summary>
public enum StartFailure
{
    /// <summary>Another program has this name.</summary>
    NameTaken = 1,

    /// <summary>A node did not take it, for the reason told.</summary>
    Refused = 2,

    /// <summary>Its statements raised an exception, or wanted too much.</summary>
    StatementsFailed = 3,

    /// <summary>The store is away: it may work later.</summary>
    NoStore = 4,
}

/// <summary>Why a call has no result.</summary>
public enum CallFailure
{
    NoSuchProgram = 1,
    NoSuchFunction = 2,

    /// <summary>The function raised an exception that nobody caught.</summary>
    Raised = 3,

    /// <summary>It wanted more than a limit allows, and was cut off.</summary>
    Limit = 4,

    /// <summary>There was no answer in time.</summary>
    Timeout = 5,

    /// <summary>The program has ended, or was lost with its node.</summary>
    Ended = 6,

    /// <summary>Too many calls wait for the program.</summary>
    Busy = 7,
}
