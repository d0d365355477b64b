using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Deployments;

namespace Iridium.Dashboard.Pages;

/// <summary>
/// How many programs of a version wait at each line of its source, and how often each line has failed.
/// </summary>
internal sealed class SourceMap(
    Visit visit,
    int version,
    IEnumerable<LineCount> waits,
    IEnumerable<FailureGroup> failures
)
{
    private readonly ILookup<SourceLocation, LineCount> _waits = waits.ToLookup(line => line.WaitingAt);

    private readonly ILookup<SourceLocation, FailureGroup> _failures = failures
        .Where(group => group.Versions.Contains(version))
        .ToLookup(group => new SourceLocation(group.File, group.Line));

    /// <param name="ofAllVersions">The deployment's summary.</param>
    public static async Task<SourceMap> ReadAsync(
        Visit visit,
        int version,
        RolloutStatus status,
        ProgramSummary ofAllVersions
    )
    {
        var programs = new ProgramQuery { Deployment = visit.Name, Version = version };
        ProgramSummary summary = status.Versions.All(usage => usage.Version == version || usage.Instances == 0)
            ? ofAllVersions
            : await visit.Client.SummarizeProgramsAsync(programs, visit.Cancellation);
        var query = new FailureQuery { Deployment = visit.Name };
        IReadOnlyList<FailureGroup> failures = await visit.Client.Failures.ListAsync(query, visit.Cancellation);
        return new SourceMap(visit, version, summary.Lines, failures);
    }

    public bool HasMarks(string file) =>
        _waits.Any(line => line.Key.File == file) || _failures.Any(line => line.Key.File == file);

    public Html Render(string file, int line)
    {
        var place = new SourceLocation(file, line);
        Html waiting = Each(_waits[place], one =>
        {
            string link = visit.Link("programs", ("deployment", visit.Name), ("version", version), ("waiting", place));
            return $"""<a class="badge info" href="{link}">{one.Count:N0} waiting</a>""";
        });
        Html failed = Each(_failures[place], group => $"""
                <a class="badge bad" href="{FailuresPage.ProgramsLink(visit, group)}"
                  title="{group.Exception} in the last 30 days">{group.Count:N0} failed</a>
                """);
        return $"""<span class="marks">{waiting}{failed}</span>""";
    }
}
