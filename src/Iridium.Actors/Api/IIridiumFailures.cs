using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace Iridium.Actors;

/// <summary>The failures of one tenant's named programs, in groups. They are kept in the store for 30 days.</summary>
/// <remarks>
/// Every exception and exceeded limit counts, whether or not a caller has seen it, and so does every fault. To list the
/// programs of a group, use <see cref="ProgramQuery.FailureGroup"/>.
/// </remarks>
public interface IIridiumFailures
{
    /// <summary>Lists the groups that have failed in a period, the most frequent first.</summary>
    /// <param name="query">The period and the deployment; <see langword="null"/> for all.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="StoreUnavailableException">The store cannot be reached.</exception>
    Task<IReadOnlyList<FailureGroup>> ListAsync(
        FailureQuery? query = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Returns one group.</summary>
    /// <param name="id">The group's id.</param>
    /// <param name="since">The start of the period to count; <see langword="null"/> for all that is kept.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns><see langword="null"/> if the tenant has no such group.</returns>
    /// <exception cref="StoreUnavailableException">The store cannot be reached.</exception>
    Task<FailureGroup?> GetAsync(
        string id,
        DateTimeOffset? since = null,
        CancellationToken cancellationToken = default
    );
}

/// <summary>Filters for <see cref="IIridiumFailures.ListAsync"/>.</summary>
public sealed record FailureQuery
{
    /// <summary>
    /// Only failures since this time. Counts include its whole minute, or its whole hour if it is over a day ago.
    /// </summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Only failures of this deployment's programs.</summary>
    public string? Deployment { get; init; }
}

/// <summary>The failures of one deployment that have the same type and the same line.</summary>
public sealed record FailureGroup
{
    /// <summary>
    /// The <see cref="Exception"/> of the group that takes all further kinds of failure, once a deployment has 100
    /// groups or a tenant 1,000.
    /// </summary>
    public const string Other = "(other)";

    /// <summary>Identifies it within its tenant. It is derived from the other four values.</summary>
    public required string Id { get; init; }

    /// <summary>Empty for programs without a deployment.</summary>
    public required string Deployment { get; init; }

    /// <summary>The <see cref="ProgramFailure.Type"/> of its failures, or <see cref="Other"/>.</summary>
    public required string Exception { get; init; }

    /// <summary>The file in which they happen; empty if they have no line.</summary>
    public required string File { get; init; }

    /// <summary>The innermost line of the program's own code, from 1; otherwise 0.</summary>
    public required int Line { get; init; }

    /// <summary>Its key in the store.</summary>
    internal long Number { get; init; }

    /// <summary>The number of its failures in the period that was asked for.</summary>
    public long Count { get; init; }

    /// <summary>
    /// Whether any of its failures is open, whatever the period: no caller has seen it, and it has been neither retried
    /// nor dismissed.
    /// </summary>
    public bool IsOpen { get; init; }

    /// <summary>The deployment's versions that have failed in that period, in ascending order.</summary>
    public ImmutableArray<int> Versions { get; init; } = [];

    /// <summary>When it first happened, which can be before that period.</summary>
    public DateTimeOffset FirstAt { get; init; }

    /// <summary>When it last happened.</summary>
    public DateTimeOffset LastAt { get; init; }

    /// <summary>
    /// The name of the program that failed last; empty if that had been deleted when it was recorded.
    /// </summary>
    public string LastProgram { get; init; } = "";

    /// <summary>The first 300 characters of the last failure's message.</summary>
    public string Message { get; init; } = "";

    /// <summary>
    /// The intervals that have failures, oldest first: minutes for the last day, and hours before. Only
    /// <see cref="IIridiumFailures.GetAsync"/> returns them.
    /// </summary>
    [JsonInclude]
    internal ImmutableArray<FailureCount> Counts { get; init; } = [];
}

/// <summary>How often a group has failed in one interval.</summary>
/// <param name="Start">When the interval begins.</param>
/// <param name="End">When it ends.</param>
/// <param name="Count">The number of failures.</param>
internal sealed record FailureCount(DateTimeOffset Start, DateTimeOffset End, long Count);
