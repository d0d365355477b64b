using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>The outcome of a host call, in a form that can be stored.</summary>
/// <param name="Value">The serialized result; null if the call raises an exception.</param>
/// <param name="Type">That exception's class: one of Python's, of the module <c>iridium</c>, or of the program.</param>
internal sealed record HostResultData(byte[]? Value, string Type, string Message)
{
    public static HostResultData None { get; } = Of(Vm.Values.Value.None);

    /// <summary>
    /// Raises <c>CancelledError</c>. No class has this name, so another program's exception cannot be mistaken for it.
    /// </summary>
    public static HostResultData Cancelled { get; } = Error("<cancelled>", "");

    /// <summary>The host function's policy, if it retries this failure.</summary>
    public RetryPolicy? Retry { get; init; }

    /// <summary>If the call is pending, how long it can still wait. It then has no outcome yet.</summary>
    public TimeSpan? DeferredFor { get; init; }

    /// <summary>Whether it is pending for an approval or a callback, rather than for a rate limit.</summary>
    public bool IsUndecided { get; init; }

    /// <summary>Whether the store has rows for the call, which the commit of its outcome must settle.</summary>
    public bool HasRows { get; init; }

    /// <summary>Whether a function that runs at most once has failed after it had started.</summary>
    public bool IsUnrepeatable { get; init; }

    /// <summary>Whether it has failed before it left the node, or before another program accepted it.</summary>
    public bool WasRefused { get; init; }

    /// <summary>The cause of the request that has failed, which its exception records; otherwise empty.</summary>
    public Guid Step { get; init; }

    public static HostResultData Deferred(TimeSpan timeLeft) => new(null, "", "") { DeferredFor = timeLeft };

    /// <summary>Another program's exception, as <see cref="ExceptionWriter"/> has written it.</summary>
    public byte[]? Exception { get; init; }

    /// <summary>The name of the program that has raised <see cref="Exception"/>.</summary>
    public string Origin { get; init; } = "";

    /// <summary>Whether the other program's call was cancelled in time, and has this outcome nevertheless.</summary>
    public bool HasAbsorbedCancellation { get; init; }

    public static HostResultData OfNumber(long number) => Of((Value)number);

    /// <summary>Raises <c>iridium.LimitExceeded</c>.</summary>
    public static HostResultData LimitExceeded(string message) => Error(ProgramsModule.LimitExceeded.Name, message);

    /// <summary>Raises <c>iridium.HostError</c>.</summary>
    public static HostResultData HostError(string message) => Error(ProgramsModule.HostError.Name, message);

    public static HostResultData Error(string type, string message) => new(null, type, message);

    public static HostResultData OfProgram(string name) => Of((Value)new ProgramObject(name));

    public static HostResultData OfTimer(string program, long number) => Of((Value)new TimerObject(program, number));

    /// <param name="program">The program that has set the timers.</param>
    /// <param name="timers">The number of each, and the fields that describe it.</param>
    public static HostResultData OfTimers(string program, IEnumerable<(long Number, object Description)> timers)
    {
        var heap = Heap.Unlimited();
        var list = new ListObject(heap.Meter);
        foreach ((long number, object description) in timers)
        {
            var fields = (DictObject)ValueReader.For(Naming.Default).Read(heap, description).Ref!;
            list.Add(heap, new PendingTimer(new TimerObject(program, number), fields));
        }
        return Of((Value)list);
    }

    /// <summary>Converts a .NET object with the default naming.</summary>
    /// <remarks>A native worker cannot list an object's properties, so pass a dictionary for a record.</remarks>
    public static HostResultData OfObject(object value) =>
        Of(ValueReader.For(Naming.Default).Read(Heap.Unlimited(), value));

    public static HostResultData Of(ExceptionObject raised) =>
        Error(raised.Class.Name, raised.Arguments.Count > 0 ? raised.Arguments[0].String ?? "" : "");

    /// <exception cref="ProgramError">The value is not plain data.</exception>
    public static HostResultData Of(Value value) => new(DataWriter.ToBytes(value), "", "");
}

/// <summary>A host function's result that the program gets only if no further attempt follows, such as a 503.</summary>
internal interface IRetriedResult
{
    /// <summary>Null if the result is final.</summary>
    RetryPolicy? Retry { get; }
}

/// <summary>
/// A serialized value that is passed on as it is: a host function's result, such as that of a call to another program,
/// or all arguments of a call in place of its only one.
/// </summary>
internal sealed record CallData(byte[] Bytes);
