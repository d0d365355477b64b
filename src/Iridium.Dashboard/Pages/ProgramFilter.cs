namespace Iridium.Dashboard.Pages;

/// <summary>The parameters of an address that select programs, for a list or a batch.</summary>
internal sealed class ProgramFilter(Visit visit)
{
    public static readonly string[] Names =
    [
        "deployment",
        "version",
        "prefix",
        "status",
        "waiting",
        "label",
        "failure",
        "parent",
        "failed",
        "since",
    ];

    public ProgramQuery Query { get; } =
        new()
        {
            Deployment = visit.Text("deployment"),
            Version = visit.Text("deployment") is null ? null : visit.Count("version"),
            NamePrefix = visit.Text("prefix"),
            Status = visit.Text("status") is { } status ? ParseStatus(status) : null,
            WaitingAt = visit.Text("waiting") is { } place ? ParseLocation(place) : null,
            Labels = visit.Text("label") is { } label ? ParseLabel(label) : null,
            FailureGroup = visit.Text("failure"),
            Parent = visit.Text("parent"),
            HasFailure = visit.Text("failed") is not null,
            CreatedSince = visit.Text("since") is { } since ? Period.Parse(since).Since : null,
        };

    public bool IsEmpty => !Parameters().Any();

    /// <summary>Returns the parameters that are set.</summary>
    public IEnumerable<(string Name, object? Value)> Parameters(params string[] except) =>
        from name in Names.Except(except)
        where visit.Text(name) is not null
        select (name, (object?)visit.Text(name));

    /// <summary>Renders the parameters as hidden fields of a form.</summary>
    /// <param name="shown">Those for which the form has fields of its own.</param>
    public Html HiddenFields(params string[] shown)
    {
        Html fields = Each(Parameters(shown), one =>
            $"""<input type="hidden" name="{one.Name}" value="{one.Value}">"""
        );
        return $"{Parts.TenantField(visit)}{fields}";
    }

    /// <summary>Describes each filter that is set, except the deployment.</summary>
    public async Task<List<(string Name, string Text)>> DescribeAsync()
    {
        FailureGroup? group = Query.FailureGroup is { } id
            ? await visit.Client.Failures.GetAsync(id, DateTimeOffset.UtcNow, visit.Cancellation)
            : null;
        (string Name, string Text)[] all =
        [
            ("version", $"On version {Query.Version}"),
            ("prefix", $"Name starts with {Query.NamePrefix}"),
            ("status", $"{Query.Status}"),
            ("waiting", $"Waiting at {Query.WaitingAt}"),
            ("label", $"Label {visit.Text("label")}"),
            ("failure", $"Failed with {(group is null ? Query.FailureGroup : FailuresPage.TitleOf(group))}"),
            ("parent", $"Started by {Query.Parent}"),
            ("failed", "Has failed at some time"),
            ("since", $"Created since {visit.Text("since")}"),
        ];
        return [.. all.Where(one => visit.Text(one.Name) is not null)];
    }

    private static ProgramStatus ParseStatus(string text) =>
        Enum.TryParse(text, ignoreCase: true, out ProgramStatus status) && Enum.IsDefined(status)
            ? status
            : throw new BadHttpRequestException(
                $"'status' must be one of {string.Join(", ", Enum.GetNames<ProgramStatus>())}."
            );

    private static SourceLocation ParseLocation(string text) =>
        SourceLocation.TryParse(text, out SourceLocation? place)
            ? place
            : throw new BadHttpRequestException("'waiting' must be a file and a line, such as order.py:12.");

    private static Dictionary<string, string> ParseLabel(string text) =>
        text.Split('=', 2) is [var key, var value]
            ? new() { [key.Trim()] = value }
            : throw new BadHttpRequestException("A label has a name and a value, such as customer=ada.");
}
