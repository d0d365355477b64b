using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>What the event loop wants from its host. Only <see cref="Wait"/> blocks.</summary>
/// <remarks>The values in a request belong to the program, and are valid only until the reply.</remarks>
internal abstract record LoopRequest : HostCallRequest
{
    /// <summary>Starts a host function. The reply is the number of the host call.</summary>
    /// <param name="Arguments">The positional and the keyword arguments.</param>
    public sealed record StartFunction(string Name, TupleObject Arguments) : LoopRequest
    {
        /// <inheritdoc cref="HostCallRequest.HostFunction.Signature"/>
        public string? Signature { get; init; }

        /// <returns>
        /// The error for the program if the arguments are not plain data, or too large; otherwise null.
        /// </returns>
        public HostResultData? TrySerialize(int maxBytes, out byte[] bytes)
        {
            try
            {
                bytes = DataWriter.ToBytes(Arguments, maxBytes);
                return null;
            }
            catch (ProgramError unsendable)
            {
                bytes = [];
                return HostResultData.Of(unsendable.Raised);
            }
        }
    }

    /// <summary>Starts a call to another program. The reply is the number of the host call.</summary>
    public sealed record StartCall(string Program, string Function, byte[] Arguments) : LoopRequest;

    /// <summary>The reply is the number of a host call that has completed, or None after the timeout.</summary>
    public sealed record Wait(TimeSpan? Timeout) : LoopRequest;

    /// <summary>The reply is the outcome of a host call that has completed.</summary>
    public sealed record Take(long Number) : LoopRequest;

    /// <summary>No task awaits the host call any longer.</summary>
    public sealed record Abandon(long Number) : LoopRequest;

    /// <summary>
    /// Cancels a call to another program. It still completes, also if its callee does not end in time.
    /// </summary>
    public sealed record Cancel(long Number) : LoopRequest;

    /// <summary>The reply is <see cref="HostResultData.HasAbsorbedCancellation"/> of a completed host call.</summary>
    public sealed record WasAbsorbed(long Number) : LoopRequest;

    /// <summary>A plain call that runs the loop has let another task run. A limit must not undo that.</summary>
    public sealed record Checkpoint : LoopRequest;

    /// <summary>The reply is the limit on tasks, or else the one on timers.</summary>
    public sealed record ReadLimit(bool IsOfTasks) : LoopRequest;

    /// <summary>An async call has returned.</summary>
    /// <param name="HasAbsorbed">
    /// Whether the call was cancelled in time, and has ended in this way nevertheless.
    /// </param>
    public sealed record Returned(long CallNumber, Value Result, bool HasAbsorbed) : LoopRequest
    {
        /// <inheritdoc cref="PythonCalls.Serialize"/>
        public byte[] Serialize(int maxBytes) => PythonCalls.Serialize(Result, maxBytes);
    }

    /// <summary>An async call, or a background task that nothing awaits, has raised an exception.</summary>
    /// <param name="CallNumber">0 for a background task.</param>
    /// <param name="Function">The name of a background task's coroutine, or of what has cancelled a call.</param>
    /// <param name="HasAbsorbed">As in <see cref="Returned"/>.</param>
    public sealed record Failed(
        long CallNumber,
        string Function,
        ExceptionObject Error,
        UncaughtException Failure,
        bool HasAbsorbed
    ) : LoopRequest;

    /// <param name="what">The request's name without <see cref="TasksModule.Prefix"/>.</param>
    /// <param name="maxBytes">
    /// The limit for the arguments of a call to another program; null if the host has no others, and needs no
    /// arguments.
    /// </param>
    /// <param name="describe">
    /// Formats an exception, given the messages of its chain, and whether it has a caller.
    /// </param>
    public static HostCallRequest Read(
        string what,
        TupleObject given,
        int? maxBytes,
        Func<ExceptionObject, Value, bool, UncaughtException> describe
    )
    {
        try
        {
            return (what, given.Items.ToArray()) switch
            {
                ("start", [{ String: { } name }, { Ref: TupleObject arguments }, .. var older])
                    when arguments.Items is [{ Ref: TupleObject }, { Ref: DictObject }] => new StartFunction(
                    name,
                    arguments
                )
                {
                    Signature = older is [var only] ? only.String : null,
                },
                ("call", [{ String: { } program }, { String: { } function }, var arguments]) => new StartCall(
                    program,
                    function,
                    maxBytes is { } limit ? DataWriter.ToBytes(arguments, limit) : []
                ),
                ("wait", [var seconds]) => new Wait(seconds.IsFloat ? HostCalls.TimeOf(seconds) : null),
                ("take", [var number]) => new Take(number.Bits),
                ("abandon", [var number]) => new Abandon(number.Bits),
                ("cancel", [var number]) => new Cancel(number.Bits),
                ("absorbed", [var number]) => new WasAbsorbed(number.Bits),
                ("checkpoint", []) => new Checkpoint(),
                ("limit", [var name]) => new ReadLimit(name.String == "tasks"),
                ("returned", [var call, var value, var absorbed]) => new Returned(call.Bits, value, absorbed.Bits != 0),
                ("failed", [var call, { String: { } name }, { Ref: ExceptionObject error }, var texts, var absorbed]) =>
                    new Failed(
                        call.Bits,
                        name.Length > 200 ? name[..200] : name,
                        error,
                        describe(error, texts, call.Bits != 0),
                        absorbed.Bits != 0
                    ),
                // A hand-made image can ask in ways that the library never does.
                _ => new Invalid(HostResultData.HostError("the event loop made an invalid request")),
            };
        }
        catch (ProgramError unsendable)
        {
            return new Invalid(HostResultData.Of(unsendable.Raised));
        }
    }
}
