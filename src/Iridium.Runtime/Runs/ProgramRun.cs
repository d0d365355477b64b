using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;
using Google.Protobuf;
using Iridium.Runtime.Execution;

namespace Iridium.Runtime.Runs;

/// <summary>One call, event or timer of a program, as a customer sees it. No text is needed to recover.</summary>
/// <param name="Key">Identifies its call within the program, also in later activations. It is negative.</param>
/// <param name="OutputStart">The offset of the program's output at its start.</param>
internal sealed record ProgramRun(long Key, RunCause Cause, DateTimeOffset StartedAt, long OutputStart)
{
    /// <summary>Why an occurrence of a schedule was skipped.</summary>
    public const string Overlapped = "An earlier occurrence of its schedule had not ended.";

    public RunStatus Status { get; init; } = RunStatus.Waiting;

    public DateTimeOffset? EndedAt { get; init; }

    public long? OutputEnd { get; init; }

    /// <summary>Its result as Python would print it, or its error. Both are shortened.</summary>
    public string Outcome { get; init; } = "";

    public string Traceback { get; init; } = "";

    /// <summary>The time of a timer, or the arrival of a send, that has not started; otherwise null.</summary>
    public DateTimeOffset? DueAt { get; init; }

    /// <summary>The program to which it sends its call; null if its own program runs the function.</summary>
    public string? Target { get; init; }

    /// <summary>
    /// A serialized <see cref="Execution.Call"/> with what a redelivery needs to start a timer or a send anew. A task
    /// no longer has its arguments, so the store keeps this from an earlier report.
    /// </summary>
    public byte[]? Call { get; init; }

    /// <summary>About the size of its row's <see cref="Call"/>, which any change writes again.</summary>
    public int CallBytes { get; init; }

    /// <summary>The key of the program's run whose event it shares; 0 if there is none.</summary>
    public long HandlerRun { get; init; }

    /// <summary>Whether it only ends a run that may be listed, and adds none.</summary>
    public bool IsUpdate { get; init; }

    /// <summary>The subject of its instance; null if that has none, or if its event says the subject.</summary>
    public string? Subject => Cause is { Trigger: not "Event", Subject: not "" } ? Cause.Subject : null;

    /// <summary>Whether its program has begun to run its function, so that it has steps.</summary>
    public bool HasStarted => DueAt is null && Target is null && Cause is not { Trigger: "Event", Call: "" };

    /// <summary>Whether it has failed, and its caller has received the exception. It then needs no repair.</summary>
    public bool IsObserved { get; init; }

    /// <summary>Whether it is a serial handler's, and has failed. Its instance's events and timers then wait.</summary>
    public bool HoldsEvents { get; init; }

    public bool IsOpenFailure => Status == RunStatus.Failed && !IsObserved;

    /// <summary>Returns what <see cref="Call"/> keeps of a call.</summary>
    public static Call Keep(Call call, bool wasTimer) =>
        new()
        {
            Function = call.Function,
            Arguments = call.Arguments,
            Depth = call.Depth,
            WasTimer = wasTimer,
        };

    /// <summary>Returns whether bytes from a worker or an archive are a result of <see cref="Keep"/>.</summary>
    /// <remarks>A node sends them in its own name, so other fields could cancel the calls of its clients.</remarks>
    public static bool IsKept(ReadOnlySpan<byte> bytes)
    {
        try
        {
            Call call = Execution.Call.Parser.ParseFrom(bytes);
            return call.Equals(Keep(call, call.WasTimer));
        }
        catch (InvalidProtocolBufferException)
        {
            return false;
        }
    }

    /// <summary>Returns the key of an event's run, which the store needs before the handler starts.</summary>
    public static long KeyOf(string idempotencyKey) =>
        (long)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(idempotencyKey)) | long.MinValue;

    public static long KeyOf(Call call) =>
        call.Event is not null ? KeyOf(call.IdempotencyKey)
        : call.Run != 0 ? call.Run
        : KeyOf(call.Sender, call.Number, call.Timer, call.Due);

    /// <summary>Returns the key of a call from its sender and number, or of an occurrence of a timer.</summary>
    public static long KeyOf(long sender = 0, long number = 0, long timer = 0, long due = 0) =>
        (long)XxHash3.HashToUInt64(MemoryMarshal.AsBytes([sender, number, timer, due])) | long.MinValue;

    /// <summary>Returns the key of a background task's run, which exists only if the task has failed.</summary>
    /// <param name="failures">How many the program has had with that one. A replay counts the same.</param>
    public static long KeyOfTask(long failures) => KeyOf($"\0task {failures}");

    /// <summary>Returns the <see cref="TimelineEntry.Call"/> of a run and of its steps.</summary>
    public static string CallOf(long key) => $"{key:x}";
}
