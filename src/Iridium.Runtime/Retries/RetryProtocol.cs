using System.Collections.Immutable;
using Iridium.Runtime.Deployments;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Runs;
using Iridium.Runtime.Workers;

namespace Iridium.Runtime.Retries;

/// <summary>
/// Prepares the retry of a failed call on copies of its program. The answer is <see cref="RetryVerdict"/>.
/// </summary>
/// <param name="Target">The version to continue on; null for a program without a deployment.</param>
internal sealed record TryRetry(RecordedHistory History, OfferedVersion? Target, RetryOrder Order, DateTimeOffset Now)
    : WorkerRequest
{
    /// <summary>The latest deletion that the node knows of. The requests that the retry makes come after it.</summary>
    public long? LatestDeletion { get; init; }

    /// <summary>The qualified names of the host functions that only read.</summary>
    public ImmutableArray<string> ReadOnlyFunctions { get; init; } = [];

    /// <summary>The results that the callees of failed steps have had since, by the numbers of those calls.</summary>
    public ImmutableArray<(long Message, CallResult Result)> CalleeResults { get; init; } = [];

    /// <summary>The numbers of the failed steps to make anew, each with its serialized <see cref="KeptKey"/>.</summary>
    public ImmutableArray<RepeatedCall> RepeatedCalls { get; init; } = [];
}

/// <summary>Which call of a program to retry, and how.</summary>
/// <param name="Call">Its <see cref="Protocol.CallKey"/>; null for the latest failure.</param>
internal sealed record RetryOrder(RetryMode Mode, string? Call = null)
{
    /// <summary>The <see cref="ProgramRun.Key"/> of the run to retry, also if it is a timer's or a task's.</summary>
    public long? Run { get; init; }

    /// <summary>Whether a call that still waits is wanted, and not one that has failed.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>
    /// Whether nobody has named the program. A cancelled call then stays cancelled, and a call that waits on the target
    /// already is left alone.
    /// </summary>
    public bool IsOfBatch { get; init; }

    /// <summary>Whether a callee that cannot be resumed may run its call again, although it is not shared.</summary>
    public bool RepeatsStep { get; init; }

    /// <summary>A retry that has been committed with this key is not repeated.</summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>
    /// Whether the program no longer matches its batch, so that only an earlier retry with the same key is looked for.
    /// </summary>
    public bool IsExcluded { get; init; }
}

/// <param name="Keys">Null if they are unknown.</param>
internal sealed record RepeatedCall(long Message, byte[]? Keys);

internal enum RetryMode
{
    Resume,

    /// <summary>Resumes a call of another program, which is being retried itself.</summary>
    ResumeForCaller,

    /// <summary>Only finds what a call of another program has done, so that its caller can make it anew.</summary>
    Examine,
}

/// <summary>Describes a retry for people. No text is longer than <see cref="MaxText"/>.</summary>
/// <param name="Call">The <see cref="Protocol.CallKey"/> under which a result can be had; otherwise empty.</param>
internal sealed record RetrySummary(string Function, string Call, string Failure)
{
    /// <summary>With <see cref="MaxLines"/>, this bounds what the node accepts from a worker.</summary>
    public const int MaxText = 1000;

    /// <summary>The node rejects longer lists from a worker, so the worker shortens them to this length.</summary>
    public const int MaxLines = 50;

    public ImmutableArray<string> Effects { get; init; } = [];

    public ImmutableArray<string> Answers { get; init; } = [];

    public ImmutableArray<string> Changes { get; init; } = [];

    public ImmutableArray<string> Next { get; init; } = [];

    public string? Outcome { get; init; }

    public bool FailsAgain { get; init; }
}

/// <summary>A call to another program with which a retry continues.</summary>
/// <param name="WasRefused">Whether it is known to have failed without reaching its callee.</param>
/// <param name="HasEnded">Whether the caller has had a reply, and has not just stopped waiting.</param>
/// <param name="Request">As in <see cref="KeptKey"/>.</param>
internal sealed record ReopenedCall(
    string Program,
    long Message,
    bool WasRefused,
    bool HasEnded,
    long Request,
    string Text
)
{
    public static ReopenedCall Of(RecordedStep step) =>
        new(
            step.Request.Program,
            step.Request.Message,
            WasRefused: step.Result is { WasRefused: true },
            HasEnded: step.Result is not (null or { Type: "TimeoutError", Origin: "" }),
            (long)step.Request.Hash,
            RetryBuilder.Shorten(step.Text)
        );
}

/// <summary>What the row of a passivated program says about its waits.</summary>
internal sealed record RestingProgram(
    ImmutableArray<ProgramTask> Tasks,
    SourceLocation? WaitsAt,
    DateTimeOffset? WakeAt,
    string Labels
);

internal abstract record RetryVerdict : WorkerResponse
{
    /// <param name="Commit">Replaces the program's state.</param>
    /// <param name="Template">The hash of the template that the failed call began on.</param>
    /// <param name="IsUpgraded">Whether the state has been upgraded from that to the target.</param>
    public sealed record Prepared(RetrySummary Summary, RuntimeCommit Commit, string Template, bool IsUpgraded)
        : RetryVerdict
    {
        /// <inheritdoc cref="UpgradeOutcome.LinkedImage"/>
        public LinkedImage? LinkedImage { get; init; }

        public string SourceHash { get; init; } = "";

        public ImmutableArray<ReopenedCall> Callees { get; init; } = [];

        /// <summary>Whether the present program has a host function in flight.</summary>
        public bool IsCallingHost { get; init; }

        /// <summary>Null unless the program only goes on waiting, and so need not be activated.</summary>
        public RestingProgram? Resting { get; init; }
    }

    /// <summary>A retry with the same idempotency key has been committed.</summary>
    public sealed record Repeated(RetrySummary Summary) : RetryVerdict;

    /// <param name="Run">The key of the run that it has found, if its failure was an open one.</param>
    public sealed record Rejected(RetryRejection Reason, string Message, string? Difference, long? Run) : RetryVerdict;

    /// <summary>The program is excluded, and has had no retry with the key.</summary>
    public sealed record Unmatched : RetryVerdict;

    /// <summary>The call's failure has gone to another program, with which its retry must begin.</summary>
    public sealed record HasCaller(string Program, long Message) : RetryVerdict;

    /// <summary>A call that its caller is retrying has failed, and its program has moved on.</summary>
    /// <param name="Effects">What would happen a second time if it were made anew.</param>
    /// <param name="Keys">Its host calls, as in <see cref="KeptKey"/>.</param>
    /// <param name="Callees">Its own calls that have failed, and that may have had effects too.</param>
    public sealed record MovedOn(
        ImmutableArray<string> Effects,
        ImmutableArray<(long Request, Guid Key)> Keys,
        ImmutableArray<ReopenedCall> Callees
    ) : RetryVerdict
    {
        // The call that is made anew carries its keys, and each snapshot of it has them.
        public const int MaxKeys = 1000;
    }

    /// <summary>A call that its caller is retrying has not failed.</summary>
    /// <param name="Result">Null while it is in progress.</param>
    public sealed record NotFailed(CallResult? Result) : RetryVerdict;
}
