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

    public string? WhereOf(ClientSession session) => session.Get(_where);

    public bool AreGiven(ClientSession session) =>
        All.Any(option => session.Words.GetResult(option) is { Implicit: false } && option != _withFailures)
        || session.Get(_withFailures);

    /// <summary>Returns the indexed filters as a query string; empty if there are none.</summary>
    public string ToQuery(ClientSession session, string? deployment) =>
        ApiPath.WithQuery(
            "",
            [
                ("deployment", deployment),
                ("status", session.Get(_status)),
                ("waitingAt", session.Get(_waitingAt)),
                ("failure", session.Get(_failure)),
                ("parent", session.Get(_parent)),
                ("createdSince", session.Get(_createdSince)),
                ("createdBefore", session.Get(_createdBefore)),
                ("hasFailure", session.Get(_withFailures)),
                .. (session.Get(_labels) ?? []).Select(label => ("label", (object?)label)),
            ]
        );

    /// <summary>Returns a batch with the filters that are given.</summary>
    public BatchBody ToBatch(ClientSession session, string action, string deployment)
    {
        Dictionary<string, string> labels = [];
        foreach (string label in session.Get(_labels) ?? [])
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
            Where = WhereOf(session),
            Status = session.Get(_status),
            WaitingAt = session.Get(_waitingAt),
            Failure = session.Get(_failure),
            Parent = session.Get(_parent),
            CreatedSince = session.Get(_createdSince),
            CreatedBefore = session.Get(_createdBefore),
            HasFailure = session.Get(_withFailures),
            Labels = labels.Count > 0 ? labels : null,
        };
    }
}
