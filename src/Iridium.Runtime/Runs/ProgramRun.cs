using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;
using Iridium.Runtime.Execution;

namespace Iridium.Runtime.Runs;

/// <summary>One call, event or timer of a program, as a customer sees it. No text is needed to recover.</summary>
/// <param name="Key">Identifies its call within the program, also in later activations. It is negative.</param>
/// <param name="OutputStart">The offset of the program's output at its start.</param>
internal sealed record ProgramRun(long Key, RunCause Cause, DateTimeOffset StartedAt, long OutputStart)
{
    public RunStatus Status { get; init; } = RunStatus.Waiting;

    public DateTimeOffset? EndedAt { get; init; }

    public long? OutputEnd { get; init; }

    /// <summary>Its result as Python would print it, or its error. Both are shortened.</summary>
    public string Outcome { get; init; } = "";

    public string Traceback { get; init; } = "";

    /// <summary>Returns the key of an event's run, which the store needs before the handler starts.</summary>
    public static long KeyOf(string idempotencyKey) =>
        (long)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(idempotencyKey)) | long.MinValue;

    public static long KeyOf(Call call) =>
        call.Event is not null
            ? KeyOf(call.IdempotencyKey)
            : (long)XxHash3.HashToUInt64(MemoryMarshal.AsBytes([call.Sender, call.Number, call.Timer, call.Due]))
                | long.MinValue;

    /// <summary>Returns the <see cref="TimelineEntry.Call"/> of a run and of its steps.</summary>
    public static string CallOf(long key) => $"{key:x}";
}
