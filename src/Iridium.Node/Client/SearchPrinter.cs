using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Node.Terminal;
using Iridium.Node.Text;

namespace Iridium.Node.Client;

/// <summary>
/// Prints the matches of a search as they arrive, with its progress and its summary on standard error.
/// </summary>
/// <param name="variables">
/// The variables to show, as further columns, or in JSON as the object <c>variables</c>.
/// </param>
internal sealed class SearchPrinter(
    ClientSession session,
    (string Heading, Func<ProgramDescription, object?> Cell)[] columns,
    string[] variables
)
{
    /// <summary>Rows are printed before all are known, so a column can only become wider.</summary>
    private readonly int[] _widths = new int[columns.Length + variables.Length];

    private bool _hasHeadings;

    public static string DescribeExhaustion(SearchProgress search) =>
        $"ran out of {(search.Status == SearchStatus.OutOfBytes ? "bytes" : "fuel")} at {search.Last}";

    public static void WarnOfErrors(ClientSession session, SearchProgress search)
    {
        if (search.Errors > 0)
            session.Warn(
                $"The filter failed for {ClientSession.Count(search.Errors, "program")}, counted as not matching. "
                    + $"The first is {search.FirstError}"
            );
    }

    /// <param name="countsOnly">Whether to print the number of matches instead of the matches.</param>
    /// <exception cref="UserErrorException">The search has run out of its budget.</exception>
    public async Task RunAsync(string path, bool countsOnly)
    {
        var search = new SearchProgress();
        using (ProgressBar bar = session.ShowProgress("Searching", "programs"))
        {
            await foreach (Received<SearchUpdate> update in session.Api.ReadEventsAsync<SearchUpdate>(path))
            {
                search = update.Value.Progress;
                if (!countsOnly && !update.Value.Matches.IsEmpty)
                {
                    bar.Erase();
                    Print(update);
                }
                bar.Report(search.Examined, Math.Max(search.Examined, search.Candidates));
            }
        }

        WarnOfErrors(session, search);
        if (search.Status != SearchStatus.Completed)
            throw session.Stopped(
                $"the search {DescribeExhaustion(search)}, after {search.Examined:N0} of "
                    + $"{search.Candidates:N0} programs",
                $"check that the filter does not loop, add other filters, or continue with --after {search.Last}"
            );
        if (!session.Json)
            session.Warn($"{search.Matched:N0} of {search.Examined:N0} programs match.");
        if (countsOnly)
            session.Output.WriteLine(search.Matched);
    }

    private void Print(Received<SearchUpdate> update)
    {
        IEnumerable<string> ValuesOf(int match) => variables.Length == 0 ? [] : update.Value.Values[match];

        string[] headings = [.. columns.Select(column => column.Heading), .. variables];
        string[][] rows = [.. update.Value.Matches.Select((match, index) => CellsOf(match, ValuesOf(index)))];
        for (int column = 0; column < _widths.Length; column++)
            _widths[column] = Math.Max(_widths[column], rows.Append(headings).Max(row => row[column].Length));
        if (!_hasHeadings)
            session.Report(LineOf(headings));
        _hasHeadings = true;
        foreach ((int index, var match) in update.Items<ProgramDescription>(nameof(SearchUpdate.Matches)).Index())
            session.Print(variables.Length == 0 ? match : WithVariables(match, ValuesOf(index)), _ =>
                LineOf(rows[index])
            );
    }

    private string[] CellsOf(ProgramDescription match, IEnumerable<string> values) =>
        [.. columns.Select(column => ClientSession.Format(column.Cell(match))).Concat(values).Select(TextSanitizer.Of)];

    private Received<ProgramDescription> WithVariables(Received<ProgramDescription> match, IEnumerable<string> values)
    {
        JsonObject shown = [];
        foreach ((string name, string value) in variables.Zip(values))
            shown[name] = value;
        JsonObject program = JsonObject.Create(match.Json)!;
        program["variables"] = shown;
        return new(JsonSerializer.SerializeToElement(program));
    }

    private string LineOf(string[] cells) =>
        string.Join("  ", cells.Select((cell, column) => cell.PadRight(_widths[column]))).TrimEnd();
}
