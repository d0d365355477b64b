using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Store;
using Iridium.Palladium.Errors;
using Iridium.Runtime.Batches;

namespace Iridium.Actors.Features.Batches;

/// <summary>A validated batch, as its job stores it. It decides which programs the batch takes.</summary>
internal sealed record BatchDefinition(JobAction Action, ProgramQuery Query)
{
    /// <summary>The text only describes the filter to people, so a long one is cut to keep the job small.</summary>
    private const int MaxFilterText = 1000;

    /// <summary>The instances of the programs that were named; null for any.</summary>
    public long[]? Instances { get; init; }

    public string Function { get; init; } = "";

    public byte[] Arguments { get; init; } = [];

    public bool Skip { get; init; }

    public bool Waiting { get; init; }

    public bool RepeatStep { get; init; }

    [JsonIgnore]
    public RetryOptions RetryOptions => new() { Waiting = Waiting, RepeatStep = RepeatStep };

    /// <summary>Finds the programs that match the filters, without most of those to leave alone.</summary>
    [JsonIgnore]
    public ProgramQuery Candidates =>
        Action switch
        {
            JobAction.Retry when !Waiting => Query with { HasFailure = true, HasFailedRun = Instances is null },
            JobAction.Dismiss => Query with { Status = Query.Status ?? ProgramStatus.Failing },
            JobAction.Delete => Query,
            _ => Query with { IsAlive = true },
        } with
        {
            Instances = Instances,
        };

    /// <summary>Whether the batch takes every candidate, so that the catalog can count its programs.</summary>
    [JsonIgnore]
    public bool TakesAllCandidates => Action is JobAction.Delete or JobAction.Terminate or JobAction.Call;

    /// <summary>Whether a program can stop matching by running.</summary>
    [JsonIgnore]
    public bool DependsOnState => Query is { Labels.Count: > 0 } or { Status: not null } or { WaitingAt: not null };

    public static BatchDefinition Parse(byte[] stored) => JsonSerializer.Deserialize<BatchDefinition>(stored)!;

    public static bool HasEnded(ProgramRecord program) => program.State.Status.IsFinal;

    public byte[] ToStored() => JsonSerializer.SerializeToUtf8Bytes(this);

    /// <summary>Returns a text that is the same for each repetition of the request for a batch.</summary>
    /// <remarks>
    /// It has no times, which a request can give as durations, and no instances, which the batch itself can delete.
    /// </remarks>
    /// <param name="names">The programs that were named; null for any.</param>
    public string Identify(IEnumerable<string>? names)
    {
        ProgramQuery timeless = Query with { CreatedSince = null, CreatedBefore = null, Labels = null };
        object?[] parts =
        [
            this with
            {
                Query = timeless,
                Instances = null,
            },
            LabelTexts().Order(StringComparer.Ordinal).ToArray(),
            names?.Distinct().Order(StringComparer.Ordinal).ToArray(),
        ];
        return JsonSerializer.Serialize(parts);
    }

    /// <summary>Returns whether the action has anything to do for a program.</summary>
    public bool AppliesTo(ListedProgram program, DateTimeOffset now)
    {
        ProgramRecord row = program.Record;
        bool isLiveService = row.Origin.Kind == ProgramKind.Service && !HasEnded(row);
        return Action switch
        {
            JobAction.Call => isLiveService,
            JobAction.Retry when Waiting => isLiveService
                && (MayBeInCall(program, now) || program.Description.Status == ProgramStatus.Waiting),
            JobAction.Retry => isLiveService,
            JobAction.Dismiss => row.OpenFailures > 0,
            JobAction.Cancel => isLiveService && MayBeInCall(program, now),
            JobAction.Resume => row.State.Status == ProgramStatus.Faulted && row.Suspension is null,
            JobAction.Terminate => !HasEnded(row),
            _ => true,
        };
    }

    /// <summary>Returns the request by which a program checks the filter and performs the action.</summary>
    public BatchRequest ToRequest(long job, ProgramRecord row, bool isExcluded) =>
        new(
            job,
            Action switch
            {
                JobAction.Call => BatchOperation.Call,
                JobAction.Cancel => BatchOperation.Cancel,
                _ => BatchOperation.Terminate,
            }
        )
        {
            Function = Function,
            Arguments = Arguments,
            IsExcluded = isExcluded,
            Labels = [.. LabelTexts()],
            Status = Query.Status
                is ProgramStatus.Failed
                    or ProgramStatus.Failing
                    or ProgramStatus.Running
                    or ProgramStatus.Waiting
                    or ProgramStatus.Idle
                ? StoredStatus.Described(Query.Status.Value)
                : null,
            RepairedAt = row.OpenFailures == 0 ? row.State.Failures : null,
            WaitingAt = Query.WaitingAt,
        };

    /// <returns>Null if the batch takes all programs of its deployment.</returns>
    public string? DescribeFilter()
    {
        List<string?> parts =
        [
            Instances is null ? null : $"{Instances.Length} selected",
            Waiting ? "waiting calls" : null,
            Query.Version is { } version ? $"version {version}" : null,
            Query.NamePrefix is { } prefix ? $"prefix {prefix}" : null,
            Query.Status is { } status ? $"status {status.ToString().ToLowerInvariant()}" : null,
            Query.WaitingAt is { } place ? $"waiting at {place}" : null,
            .. LabelTexts().Select(label => $"label {label}"),
            Query.FailureGroup is { } group ? $"failure {group}" : null,
            Query.Parent is { } parent ? $"started by {parent}" : null,
            Query.CreatedSince is { } since ? $"created since {Format(since)}" : null,
            Query.CreatedBefore is { } before ? $"created before {Format(before)}" : null,
            Query.HasFailure ? "with failures" : null,
            Query.HasRejectedUpgrade ? "with a rejected upgrade" : null,
            RepeatStep ? "repeating steps" : null,
        ];
        string text = string.Join(", ", parts.OfType<string>());
        return text.Length == 0 ? null : Excerpt.Of(text, MaxFilterText);

        static string Format(DateTimeOffset time) => time.UtcDateTime.ToString("u", CultureInfo.InvariantCulture);
    }

    /// <summary>A program that was passivated in the middle of a call either waits at a line, or is due.</summary>
    private static bool MayBeInCall(ListedProgram program, DateTimeOffset now) =>
        program.Description is { Pending: > 0 } or { Status: ProgramStatus.Running or ProgramStatus.Stalled }
        || program.Record.State.WaitsAt is not null
        || program.Record.State.WakeAt <= now;

    private IEnumerable<string> LabelTexts() => Query.Labels?.Select(label => $"{label.Key}={label.Value}") ?? [];
}
