using System.Collections.Immutable;
using System.Diagnostics;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>
/// One slice of a search. The address of the next slice carries the counts so far, so the server keeps nothing, and a
/// search ends when its page stops asking.
/// </summary>
internal sealed class SearchView(Visit visit)
{
    /// <summary>Bounds the size of one response when most programs match.</summary>
    private const int MatchesPerSlice = 100;

    /// <summary>Lets a search with few matches show progress, and end soon after its page closes.</summary>
    private static readonly TimeSpan TimePerSlice = TimeSpan.FromSeconds(1);

    private SearchProgress _progress = new();

    /// <summary>The variables that are shown as columns.</summary>
    public string[] Variables { get; } =
        (visit.Text("show") ?? "").Split([',', ' '], StringSplitOptions.RemoveEmptyEntries);

    public List<ProgramDescription> Matches { get; } = [];

    /// <summary>The values of the variables, by the name of the program.</summary>
    public Dictionary<string, ImmutableArray<string>> Values { get; } = [];

    public bool IsComplete => _progress.Status == SearchStatus.Completed;

    public Task SearchAsync(string where, ProgramQuery query)
    {
        long began = Stopwatch.GetTimestamp();
        return RunAsync(where, query, () =>
            _progress.Examined < _progress.Candidates
            && (Matches.Count >= MatchesPerSlice || Stopwatch.GetElapsedTime(began) > TimePerSlice)
        );
    }

    /// <summary>Reads the variables of the first programs of a list.</summary>
    public Task ReadValuesAsync(ProgramQuery query, int count) =>
        RunAsync("True", query, () => _progress.Examined >= count);

    public Html RenderProgress()
    {
        long before = visit.Count("examined") ?? 0;
        long examined = before + _progress.Examined;
        long matched = (visit.Count("matched") ?? 0) + _progress.Matched;
        long errors = (visit.Count("errors") ?? 0) + _progress.Errors;
        long total = Math.Max(examined, before + _progress.Candidates);
        string? error = visit.Text("error") ?? _progress.FirstError;
        string next = visit.LinkWith(
            ("after", _progress.Last),
            ("examined", examined),
            ("matched", matched),
            ("errors", errors),
            ("error", error)
        );
        string budget = _progress.Status == SearchStatus.OutOfFuel ? "fuel" : "bytes";
        Html state = _progress.Status switch
        {
            SearchStatus.Completed =>
                $"<span class=\"grow\"><strong>{matched:N0}</strong> of {Count(examined, "program")} match.</span>",
            SearchStatus.Running => $"""
                <meter value="{examined}" max="{total}" aria-label="Programs examined"></meter>
                <span class="grow"><strong>{matched:N0}</strong> match so far, after {examined:N0} of
                {Count(total, "program")}.</span>
                <button class="small" data-stop hidden>Stop</button>
                <a class="button small" data-continue href="{next}">Continue</a>
                """,
            _ => $"""
                <span class="grow error">The search ran out of {budget} at {_progress.Last},
                with {Count(matched, "match", "matches")}.
                  Check that the filter does not loop, or add other filters.</span>
                <a class="button small" href="{next}">Continue after it</a>
                """,
        };
        Html failed = When(
            errors > 0,
            $"""
            <p class="muted">The filter raised an exception for {Count(errors, "program")}, which do not match.
              The first is {error}</p>
            """
        );
        return $"""<div class="notice" id="progress" role="status"><div class="row">{state}</div>{failed}</div>""";
    }

    private async Task RunAsync(string where, ProgramQuery query, Func<bool> isEnough)
    {
        var options = new SearchOptions { Variables = Variables };
        await foreach (
            SearchUpdate update in visit.Client.SearchProgramsAsync(where, query, options, visit.Cancellation)
        )
        {
            _progress = update.Progress;
            Matches.AddRange(update.Matches);
            foreach ((ProgramDescription match, ImmutableArray<string> values) in update.Matches.Zip(update.Values))
                Values[match.Id.Name] = values;
            if (isEnough())
                break;
        }
    }
}
