using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Node.Options;
using Iridium.Node.Terminal;
using Iridium.Node.Text;

namespace Iridium.Node.Client;

/// <summary>
/// Prints the matches of a search as they arrive, with its progress and its summary on standard error.
/// </summary>
internal sealed class SearchPrinter(ClientSession session, (string Heading, Func<JsonElement, string> Cell)[] columns)
{
    /// <summary>Rows are printed before all are known, so a column can only become wider.</summary>
    private readonly int[] _widths = [.. columns.Select(column => column.Heading.Length)];

    private bool _hasHeadings;

    /// <summary>The variables that the search shows. Each match gets them as the object <c>variables</c>.</summary>
    public string[] Variables { get; init; } = [];

    /// <param name="countsOnly">Whether to print the number of matches instead of the matches.</param>
    /// <exception cref="UserErrorException">The search has run out of its budget.</exception>
    public async Task RunAsync(string path, bool countsOnly)
    {
        JsonElement progress = default;
        using (ProgressBar bar = session.ShowProgress("Searching", "programs"))
        {
            await foreach (JsonElement update in session.Api.ReadEventsAsync(path))
            {
                progress = update.Field("progress");
                if (!countsOnly && update.Items("matches") is [_, ..] matches)
                {
                    bar.Erase();
                    Print(Variables.Length == 0 ? matches : [.. matches.Zip(update.Items("values"), WithVariables)]);
                }
                long examined = progress.Number("examined");
                bar.Report(examined, Math.Max(examined, progress.Number("candidates")));
            }
        }
        Summarize(progress);
        if (countsOnly)
            session.PrintValue(progress.Field("matched"));
    }

    private JsonElement WithVariables(JsonElement match, JsonElement values)
    {
        JsonObject variables = [];
        foreach ((string name, JsonElement value) in Variables.Zip(values.EnumerateArray()))
            variables[name] = value.GetString();
        JsonObject program = JsonObject.Create(match)!;
        program["variables"] = variables;
        return JsonSerializer.SerializeToElement(program);
    }

    private void Print(JsonElement[] matches)
    {
        string[][] rows = [.. matches.Select(row => columns.Select(one => TextSanitizer.Of(one.Cell(row))).ToArray())];
        for (int column = 0; column < _widths.Length; column++)
            _widths[column] = Math.Max(_widths[column], rows.Max(row => row[column].Length));
        if (!_hasHeadings)
            session.Confirm(LineOf(columns.Select(column => column.Heading)));
        _hasHeadings = true;
        foreach ((JsonElement match, string[] row) in matches.Zip(rows))
            session.Print(match, LineOf(row));
    }

    private string LineOf(IEnumerable<string> cells) =>
        string.Join("  ", cells.Select((cell, column) => cell.PadRight(_widths[column]))).TrimEnd();

    public static void WarnOfErrors(ClientSession session, JsonElement progress)
    {
        if (progress.Number("errors") is > 0 and var errors)
        {
            session.Errors.WriteLine(
                ClientSession.Sanitize(
                    $"The filter failed for {ClientSession.Count(errors, "program")}, counted as not matching. "
                        + $"The first is {progress.Text("firstError")}"
                )
            );
        }
    }

    private void Summarize(JsonElement progress)
    {
        WarnOfErrors(session, progress);
        long examined = progress.Number("examined");
        if (progress.Text("status") == "completed")
        {
            if (!session.Json)
                session.Errors.WriteLine($"{progress.Number("matched"):N0} of {examined:N0} programs match.");
            return;
        }
        string last = progress.Text("last");
        string resource = progress.Text("status") == "outOfBytes" ? "bytes" : "fuel";
        throw new UserErrorException(
            new(
                $"the search ran out of {resource} at {last}, after {examined:N0} of "
                    + $"{progress.Number("candidates"):N0} programs",
                session.Api.Address,
                $"check that the filter does not loop, add other filters, or continue with --after {last}",
                ExitCode.Stopped
            )
        );
    }
}
