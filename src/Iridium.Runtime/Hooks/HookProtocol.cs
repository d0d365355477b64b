using System.Collections.Immutable;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Runs;
using Iridium.Runtime.Workers;

namespace Iridium.Runtime.Hooks;

/// <summary>Asks one version's function for a hook. The answer is <see cref="HookAsked"/>.</summary>
/// <remarks>
/// A worker keeps nothing between requests. A copy that reads from the host stops there, and runs again from its start
/// when the node has the result. It has the same time and seed then, so it makes the same reads.
/// </remarks>
/// <param name="Budget">After this time the worker answers with what it has.</param>
internal sealed record AskHook(
    string Tenant,
    StoredVersion Code,
    RecordedLimits Limits,
    ImmutableArray<AskItem> Items,
    TimeSpan Budget
) : WorkerRequest;

/// <param name="Event">The ask, as a serialized <see cref="StoredEvent"/>.</param>
/// <param name="Timeout">What is left of its own deadline.</param>
/// <param name="Reads">The results of its host calls so far, in their order.</param>
internal sealed record AskItem(byte[] Event, byte[] Seed, TimeSpan Timeout, ImmutableArray<HostResultData> Reads);

/// <param name="Outcomes">Those of the first items.</param>
internal sealed record HookAsked(ImmutableArray<AskOutcome> Outcomes) : WorkerResponse;

/// <summary>How far a copy has come. With neither a result nor a read, it was stopped at its deadline.</summary>
internal sealed record AskOutcome(CallResult? Result, HostCallRequest.HostFunction? Read, long Fuel, TimeSpan Elapsed)
{
    /// <summary>The largest answer. The node converts it while the application waits.</summary>
    public const int MaxAnswerBytes = 1 << 20;

    /// <summary>A longer history is not kept.</summary>
    public const int MaxHistoryBytes = 16 << 10;

    public static CallResult TooLarge =>
        CallResult.Raised("ValueError", $"an answer can have {MaxAnswerBytes:N0} bytes, and so can an error");

    /// <summary>About the memory that it takes.</summary>
    public long Bytes =>
        (Result?.CalculateSize() ?? 0)
        + (Read?.Arguments.Length ?? 0)
        + Entries.Sum(entry => 32L + entry.Length)
        + Output.Sum(chunk => 32 + 3L * chunk.Text.Length)
        + (Run is null ? 0 : Run.Cause.CalculateSize() + 3L * (Run.Outcome.Length + Run.Traceback.Length));

    /// <summary>Null if the function has not started.</summary>
    public ProgramRun? Run { get; init; }

    public ImmutableArray<byte[]> Entries { get; init; } = [];

    public ImmutableArray<OutputChunk> Output { get; init; } = [];
}
