using System.CommandLine;
using Iridium.Actors;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary>The options that select programs, for <c>ps</c> and for batches.</summary>
internal sealed class FilterOptions
{
    private readonly TextOption _where = new(
        "--where",
        "expression",
        "Only named programs for whose variables this Python expression is true"
    );

    private readonly TextOption _status = new("--status", "status", "Only named programs in this status");

    private readonly TextOption _waitingAt = new(
        "--waiting-at",
        "file:line",
        "Only named programs that wait at this line, such as order.py:12"
    );

    private readonly ValueOption<string[]> _labels = new(
        "--label",
        "name=value",
        "Only programs that have this label; can be repeated"
    );

    private readonly TextOption _failure = new(
        "--failure",
        "group",
        "Only programs that have failed in this group of `iridium failures`"
    );

    private readonly TextOption _parent = new(
        "--parent",
        "program",
        "Only programs that this program has started, even if it has been deleted since"
    );

    private readonly TextOption _createdSince = new(
        "--created-since",
        "time",
        "Only named programs that were created since this time (UTC), or within a duration such as 2h"
    );

    private readonly TextOption _createdBefore = new(
        "--created-before",
        "time",
        "Only named programs that were created before this time (UTC), or longer ago than a duration"
    );

    private readonly FlagOption _withFailures = new("--with-failures", "Only named programs that have a last failure");

    public FilterOptions() =>
        _status.CompletionSources.Add(_ => Enum.GetNames<ProgramStatus>().Select(name => name.ToLowerInvariant()));

    public Option[] All =>
        [_where, _status, _waitingAt, _labels, _failure, _parent, _createdSince, _createdBefore, _withFailures];

    public string? WhereOf(ParseResult words) => words.GetValue(_where);

    public bool AreGiven(ParseResult words) =>
        All.Any(option => words.GetResult(option) is { Implicit: false } && option != _withFailures)
        || words.GetValue(_withFailures);

    /// <summary>Returns the indexed filters as a query string; empty if there are none.</summary>
    public string ToQuery(ParseResult words, string? deployment) =>
        ApiPath.WithQuery(
            "",
            [
                ("deployment", deployment),
                ("status", words.GetValue(_status)),
                ("waitingAt", words.GetValue(_waitingAt)),
                ("failure", words.GetValue(_failure)),
                ("parent", words.GetValue(_parent)),
                ("createdSince", words.GetValue(_createdSince)),
                ("createdBefore", words.GetValue(_createdBefore)),
                ("hasFailure", words.GetValue(_withFailures)),
                .. (words.GetValue(_labels) ?? []).Select(label => ("label", (object?)label)),
            ]
        );

    /// <summary>Returns a batch with the filters that are given.</summary>
    public BatchBody ToBatch(ParseResult words, string action, string deployment)
    {
        Dictionary<string, string> labels = [];
        foreach (string label in words.GetValue(_labels) ?? [])
        {
            if (label.Split('=', 2) is not [var key, var value] || !labels.TryAdd(key, value))
                throw new UserErrorException(
                    $"`{label}` is not a further label",
                    "--label",
                    "give each name once, as in customer=ada"
                );
        }
        return new BatchBody
        {
            Action = action,
            Deployment = deployment,
            Where = WhereOf(words),
            Status = words.GetValue(_status),
            WaitingAt = words.GetValue(_waitingAt),
            Failure = words.GetValue(_failure),
            Parent = words.GetValue(_parent),
            CreatedSince = words.GetValue(_createdSince),
            CreatedBefore = words.GetValue(_createdBefore),
            HasFailure = words.GetValue(_withFailures),
            Labels = labels.Count > 0 ? labels : null,
        };
    }
}
