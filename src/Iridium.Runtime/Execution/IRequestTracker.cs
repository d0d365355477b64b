using System.Text;
using Google.Protobuf;
using Iridium.Palladium.Debugging;
using Iridium.Palladium.Exchange;

namespace Iridium.Runtime.Execution;

/// <summary>
/// Follows what a copy of a program asks of the outside, in a replay and live. A retry uses one to record the failed
/// attempt, and another to steer the new code through that recording. An activation has none.
/// </summary>
internal interface IRequestTracker : IRuntimeObserver
{
    /// <summary>Whether a live copy must stop before its next instruction.</summary>
    bool IsPaused => false;

    /// <summary>Returns whether a live copy may read its clock now. If not, it stops before the read.</summary>
    bool TryReadClock() => true;

    /// <summary>A replay is about to apply a record.</summary>
    void Replaying(JournalRecord record) { }

    /// <summary>The program makes a request, or had it in flight when it was restored.</summary>
    void Requested(OutsideRequest request);

    /// <summary>The program stops waiting for the host call of this number, or cancels it.</summary>
    void GaveUp(long number) { }

    /// <summary>A step of the event loop is about to begin.</summary>
    void LoopStepStarted(LoopStep step) { }

    /// <summary>A task that no call waits for has failed.</summary>
    void TaskFailed(string function, CallResult result) { }
}

/// <summary>A host function, a call or a message to another program, or an operation on one.</summary>
/// <param name="Program">The recipient of a call or message; otherwise empty.</param>
/// <param name="Cause">See <see cref="Causation"/>. It is empty for a cancellation.</param>
internal sealed record OutsideRequest(string Program, string Function, ByteString Arguments, Guid Cause)
{
    /// <summary>The number of the host call that waits for its result; 0 for a message.</summary>
    public long Number { get; init; }

    /// <summary>Its number among the calls and messages to other programs; otherwise 0.</summary>
    public long Message { get; init; }

    /// <summary>Not null if a task awaits it. A tracker may give it the identity of a recorded request.</summary>
    public Operation? Operation { get; init; }

    /// <summary>The same for a request that blocks the program.</summary>
    public PendingHostCall? Pending { get; init; }

    /// <summary>The object whose method it calls; otherwise empty.</summary>
    public ByteString Target { get; init; } = ByteString.Empty;

    /// <summary>What the node is asked; null unless it calls a host function.</summary>
    public HostCallRequest.HostFunction? HostFunction { get; init; }

    /// <summary>Whether it cancels the call whose number is in its arguments.</summary>
    public bool IsCancellation { get; init; }

    /// <summary>Whether it is known to change nothing.</summary>
    public bool IsLookup { get; init; }

    public bool IsMessage => Number == 0;

    public string Name =>
        IsCancellation ? $"cancel {Program}.{Function}"
        : IsMessage ? $"send {Program}.{Function}"
        : Program.Length > 0 ? $"{Program}.{Function}"
        : Function;

    /// <summary>Equal for two requests that ask the same of the same recipient.</summary>
    public (string Name, ByteString Target, ByteString Arguments) Content => (Name, Target, Arguments);

    /// <summary>A hash of the <see cref="Content"/>, which is stored.</summary>
    public ulong Hash => Call.HashOf(Name, [.. Target.Span, .. Arguments.Span]);

    public KeptKey? Kept => Operation?.Kept ?? Pending?.Kept;

    public static OutsideRequest Of(Operation operation) =>
        new(operation.Program, operation.Function, operation.Arguments, Causation.FromBytes(operation.Cause))
        {
            Number = operation.Number,
            Message = operation.Message,
            Operation = operation,
            HostFunction = operation.Message == 0 ? Operations.RequestOf(operation) : null,
        };

    public static OutsideRequest Of(ScheduledCall message)
    {
        Call call = message.Call;
        ByteString arguments = call.Cancels == 0 ? call.Arguments : BitConverter.GetBytes(call.Cancels).ToByteString();
        return new OutsideRequest(message.Program, call.Function, arguments, Causation.FromBytes(call.Cause))
        {
            Message = message.Number,
            IsCancellation = call.Cancels != 0,
        };
    }

    /// <returns>Null if the program waits only for time, or for another request.</returns>
    public static OutsideRequest? Of(HostCallRequest request, PendingHostCall pending, long number, Guid cause)
    {
        OutsideRequest? outside = request switch
        {
            HostCallRequest.HostFunction function => new("", function.Name, function.Arguments.ToByteString(), cause)
            {
                Target = function.Target?.ToByteString() ?? ByteString.Empty,
                HostFunction = function,
            },
            HostCallRequest.Call call => new(call.Program, call.Function, call.Arguments.ToByteString(), cause)
            {
                Message = pending.Message,
            },
            HostCallRequest.Start start => OnProgram("start", start),
            HostCallRequest.Find find => OnProgram("find", find) with { IsLookup = true },
            HostCallRequest.Publish publish => OnProgram("publish", publish) with
            {
                Arguments = publish.Data.ToByteString(),
            },
            HostCallRequest.Link link => OnProgram("link", link) with
            {
                Arguments = link.Arguments.ToByteString(),
                IsLookup = true,
            },
            HostCallRequest.End end => OnProgram("end", end),
            HostCallRequest.Watch watch => OnProgram("watch", watch) with
            {
                Arguments = watch.Arguments.ToByteString(),
            },
            _ => null,
        };
        return outside is null ? null : outside with { Number = number, Pending = pending };

        OutsideRequest OnProgram(string function, HostCallRequest operation) =>
            new("", $"iridium.{function}", ByteString.Empty, cause)
            {
                Target = Encoding.UTF8.GetBytes(operation.ToString()).ToByteString(),
            };
    }

    /// <summary>Formats it as a call. The program must still be blocked on a request that blocks.</summary>
    public string ToText(RuntimeMachine program)
    {
        CallPreview preview = program.Preview;
        string arguments =
            IsCancellation ? ""
            : Pending is null ? preview.Arguments(Arguments.Memory)
            : preview.HostCall(program.Python.PendingCall!).Arguments;
        return $"{Name}({arguments})";
    }
}
