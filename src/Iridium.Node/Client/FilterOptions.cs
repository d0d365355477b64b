using System.CommandLine;
using Iridium.Actors;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary>The options that select programs, for <c>ps</c> and for batches.</summary>
internal sealed class FilterOptions
{
    private readonly Option<string> _where = new("--where")
    {
        Description = "Only named programs for whose variables this Python expression is true",
        HelpName = "expression",
    };

    private readonly Option<string> _status = new("--status")
    {
        Description = "Only named programs in this status",
        HelpName = "status",
    };

    private readonly Option<string> _waitingAt = new("--waiting-at")
    {
        Description = "Only named programs that wait at this line, such as order.py:12",
        HelpName = "file:line",
    };

    private readonly Option<string[]> _labels = new("--label")
    {
        Description = "Only programs that have this label; can be repeated",
        HelpName = "name=value",
    };

    private readonly Option<string> _failure = new("--failure")
    {
        Description = "Only programs that have failed in this group of `iridium failures`",
        HelpName = "group",
    };

    private readonly Option<string> _parent = new("--parent")
    {
        Description = "Only programs that this program has started, even if it has been deleted since",
        HelpName = "program",
    };

    private readonly Option<string> _createdSince = new("--created-since")
    {
        Description = "Only named programs that were created since this time (UTC), or within a duration such as 2h",
        HelpName = "time",
    };

    private readonly Option<string> _createdBefore = new("--created-before")
    {
        Description = "Only named programs that were created before this time (UTC), or longer ago than a duration",
        HelpName = "time",
    };

    private readonly Option<bool> _withFailures = new("--with-failures")
    {
        Description = "Only named programs that have a last failure",
    };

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
