using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Actors;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary>The options that select programs, for <c>ps</c> and for batches.</summary>
internal sealed class FilterOptions
{
    private readonly ValueOption<string[]> _labels = new("--label", "name=value", HelpOf(ProgramFilters.Label));
    private readonly FlagOption _withFailures = new("--with-failures", HelpOf(ProgramFilters.HasFailure));

    /// <summary>The filters whose text is passed on as it is, by their names in the API.</summary>
    private readonly OrderedDictionary<string, TextOption> _texts = [];

    public FilterOptions()
    {
        Add(ProgramFilters.Status, "status")
            .CompletionSources.Add(_ => Enum.GetNames<ProgramStatus>().Select(name => name.ToLowerInvariant()));
        Add(ProgramFilters.WaitingAt, "file:line");
        Add(ProgramFilters.Failure, "group");
        Add(ProgramFilters.Parent, "program");
        Add(ProgramFilters.CreatedSince, "time");
        Add(ProgramFilters.CreatedBefore, "time");
    }

    public Option[] All => [.. _texts.Values, _labels, _withFailures];

    public bool AreGiven(ClientSession session) =>
        All.Any(option => session.Words.GetResult(option) is { Implicit: false } && option != _withFailures)
        || session.Get(_withFailures);

    /// <summary>Returns the filters as a query string; empty if there are none.</summary>
    public string ToQuery(ClientSession session, string? deployment) =>
        ApiPath.WithQuery(
            "",
            [
                ("deployment", deployment),
                .. _texts.Select(filter => (filter.Key, (object?)session.Get(filter.Value))),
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
        var body = new JsonObject { ["action"] = action, ["deployment"] = deployment };
        foreach ((string name, TextOption option) in _texts)
            body[name] = session.Get(option);
        return body.Deserialize<BatchBody>(ClientJson.Options)! with
        {
            HasFailure = session.Get(_withFailures),
            Labels = labels.Count > 0 ? labels : null,
        };
    }

    private static string HelpOf(ApiParameter filter) => filter.Description.TrimEnd('.');

    private TextOption Add(ApiParameter filter, string placeholder) =>
        _texts[filter.Name] = new(
            $"--{JsonNamingPolicy.KebabCaseLower.ConvertName(filter.Name)}",
            placeholder,
            HelpOf(filter)
        );
}
