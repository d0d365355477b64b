using System.Text.Json;
using System.Text.Json.Serialization;

namespace Iridium.Client.Http;

/// <summary>The body of an error response (RFC 9457).</summary>
internal sealed record Problem(string Type, string Title, int Status, string Detail)
{
    public const string TypePrefix = "urn:iridium:problem:";

    /// <summary>Tells apart the errors that share a type, such as <c>CallNotFound</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Cause { get; init; }

    /// <summary>The function that the program does not have.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Function { get; init; }

    /// <summary>When a quota admits the request, if waiting helps.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>The name of the limit that the request has exceeded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Limit { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ProgramError? Exception { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CallId { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<SourceProblem>? Errors { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DeploymentPlan? Plan { get; init; }

    /// <summary>Why a retry was rejected.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RetryRejection? Reason { get; init; }

    /// <summary>The first difference between a failed attempt and its retry.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Difference { get; init; }

    /// <param name="code">The last part of the problem's type, on which clients can rely.</param>
    /// <param name="detail">What happened, and what to change.</param>
    public static Problem Of(int status, string code, string detail) =>
        new(TypePrefix + code, char.ToUpperInvariant(code[0]) + code[1..].Replace('-', ' '), status, detail);

    /// <summary>Adds a limit's name, both as a property and to the text.</summary>
    public Problem WithLimit(string? limit)
    {
        bool isNamed = limit is null || Detail.Contains(limit, StringComparison.Ordinal);
        return this with { Limit = limit, Detail = isNamed ? Detail : $"{Detail} The limit is {limit}." };
    }
}

/// <param name="Traceback">
/// Null for a caller without the role <c>read</c>, because it shows source code and the values of variables.
/// </param>
internal sealed record ProgramError(string Type, string Message, string? Traceback)
{
    /// <summary>The public attributes of a Python exception; null if it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, JsonElement>? Attributes { get; init; }
}
