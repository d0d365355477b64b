using System.Collections.Immutable;

namespace Iridium.Actors;

/// <summary>Options for <see cref="IProgramAdmin.RetryAsync"/>.</summary>
public sealed record RetryOptions
{
    /// <summary>
    /// The call to retry. With <see langword="null"/>, it is the program's latest open failure, or else its latest call
    /// that has failed or was cancelled.
    /// </summary>
    public CallId? Call { get; init; }

    /// <summary>
    /// Whether to move a call that still waits to the current version. It keeps its deadlines and its steps in flight.
    /// Without a <see cref="Call"/>, all calls of the program that wait are moved.
    /// </summary>
    public bool Waiting { get; init; }

    /// <summary>
    /// Whether a step may be made anew although it has done something, which then happens again. That is a failed call
    /// to a program that has moved on, or a host function that is still running when a waiting call is moved.
    /// </summary>
    public bool RepeatStep { get; init; }

    /// <summary>Whether to try the retry on a copy, and change nothing.</summary>
    public bool DryRun { get; init; }

    /// <summary>
    /// If a call of the program has been resumed with this key, nothing happens, and the result names that call.
    /// </summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>The key of the run to retry, for the dashboard.</summary>
    internal long? Run { get; init; }
}

/// <summary>A retry that has been committed, or that a dry run has found possible.</summary>
public sealed record RetryResult
{
    /// <summary>
    /// The name of the program whose call is retried. It is the caller's, if another program had made the call.
    /// </summary>
    public required string Program { get; init; }

    /// <summary>The function that is retried.</summary>
    public required string Function { get; init; }

    /// <summary>The deployment's version on which it continues.</summary>
    public required int Version { get; init; }

    /// <summary>
    /// The id under which the call's result can be awaited; <see langword="null"/> for a timer, a background task and
    /// another program's <c>send()</c>.
    /// </summary>
    public CallId? Call { get; init; }

    /// <summary>The first line of the failure; empty for a call that was waiting.</summary>
    public string Failure { get; init; } = "";

    /// <summary>
    /// What the program has done outside since the call began, such as <c>payments.charge('ada', 1200)</c>. The
    /// retry does not repeat it. Like the other lists, it has at most 50 lines.
    /// </summary>
    public ImmutableArray<string> Effects { get; init; } = [];

    /// <summary>
    /// The calls of read-only host functions that get their recorded answers, each with its age, such as
    /// <c>billing.get_invoice(7), from 3 days ago</c>. Those after the last wait and the last effect are made again.
    /// </summary>
    public ImmutableArray<string> Answers { get; init; } = [];

    /// <summary>The variables whose previews have changed since the call began, each with both values.</summary>
    public ImmutableArray<string> Changes { get; init; } = [];

    /// <summary>The requests with which the program continues.</summary>
    public ImmutableArray<string> Next { get; init; } = [];

    /// <summary>
    /// A preview of the call's result or its new failure, if it ends without waiting; otherwise <see langword="null"/>.
    /// </summary>
    public string? Outcome { get; init; }

    /// <summary>Whether the <see cref="Outcome"/> is a failure.</summary>
    public bool FailsAgain { get; init; }

    /// <summary>The programs in which a failed step is retried too.</summary>
    public ImmutableArray<string> Callees { get; init; } = [];

    /// <summary>The failed calls that are made anew, because the programs that they called have moved on.</summary>
    public ImmutableArray<string> RepeatedSteps { get; init; } = [];

    /// <summary>What those calls do a second time, which needs <see cref="RetryOptions.RepeatStep"/>.</summary>
    public ImmutableArray<string> RepeatedEffects { get; init; } = [];
}
