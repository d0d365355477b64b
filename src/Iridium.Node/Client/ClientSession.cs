using System.Globalization;
using System.Text.Json;
using Iridium.Node.Options;
using Iridium.Node.Terminal;
using Iridium.Node.Text;

namespace Iridium.Node.Client;

/// <summary>Ends a command that has failed, and has already said why.</summary>
internal sealed class CommandFailedException : Exception;

/// <summary>
/// One run of a client command: the server, and where the results go. What the server sends is untrusted text.
/// </summary>
/// <param name="Tenant">The tenant that was asked for, if any.</param>
/// <param name="Json">Whether to print the API's JSON, one value per line, instead of text for people.</param>
internal sealed record ClientSession(
    ApiClient Api,
    string? Tenant,
    bool Json,
    TextWriter Output,
    TextWriter Errors,
    CancellationToken Interrupted
)
{
    public static string Format(DateTimeOffset? time) =>
        time?.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture) ?? "-";

    /// <summary>Returns a number with a noun whose plural ends in "s", such as "1 program" or "2 programs".</summary>
    public static string Count(long count, string noun) => $"{count:N0} {noun}{(count == 1 ? "" : "s")}";

    public static string Sanitize(string text) => string.Join('\n', text.Split('\n').Select(TextSanitizer.Of));

    /// <summary>
    /// Returns JSON that is safe for a terminal, and has the same value. The API's JSON has no white space outside its
    /// strings, and within them the sanitizer's escapes are those of JSON.
    /// </summary>
    public static string Sanitize(JsonElement json) => TextSanitizer.Of(json.GetRawText());

    /// <summary>Prints a program's result, which is JSON in either format of output.</summary>
    public void PrintValue(JsonElement value) => Output.WriteLine(Sanitize(value));

    /// <summary>Runs a command, and turns its errors into messages and an exit code.</summary>
    public async Task<ExitCode> RunAsync(Func<ClientSession, Task> command)
    {
        try
        {
            await command(this);
            return ExitCode.Ok;
        }
        catch (ApiException rejected)
        {
            Errors.Write(Json ? $"{Sanitize(rejected.Problem)}\n" : Describe(rejected));
            return ExitCode.Stopped;
        }
        catch (CommandFailedException)
        {
            return ExitCode.Stopped;
        }
        catch (OperationCanceledException) when (Interrupted.IsCancellationRequested)
        {
            return ExitCode.Interrupted;
        }
    }

    public void Print(JsonElement json, string text)
    {
        Output.WriteLine(Json ? Sanitize(json) : Sanitize(text));
        // A plan must be seen before the error, the question or the wait that follows it.
        Output.Flush();
    }

    /// <summary>Shows progress on standard error until the result is disposed. JSON output shows none.</summary>
    public ProgressBar ShowProgress(string label, string unit) =>
        new(Json ? TextWriter.Null : Errors, ProgressBar.ErrorColumns, TimeProvider.System, Sanitize(label), unit);

    /// <summary>Confirms a change that has no response. JSON output stays empty.</summary>
    public void Confirm(string text)
    {
        if (!Json)
            Output.WriteLine(Sanitize(text));
    }

    /// <param name="empty">What to say instead of a table without rows.</param>
    public async Task PrintTableAsync(
        IAsyncEnumerable<JsonElement> rows,
        string empty,
        params (string Heading, Func<JsonElement, string> Cell)[] columns
    )
    {
        const int RowsPerTable = 10_000;
        if (Json)
        {
            await foreach (JsonElement row in rows)
                Output.WriteLine(Sanitize(row));
            return;
        }
        bool isEmpty = true;
        await foreach (JsonElement[] chunk in rows.Chunk(RowsPerTable))
        {
            isEmpty = false;
            var table = new TextTable([.. columns.Select(column => new TextTable.Column(column.Heading))]);
            foreach (JsonElement row in chunk)
                table.Add([.. columns.Select(column => new TextSpan(default, column.Cell(row)))]);
            foreach (ScreenLine line in table.ToLines())
                Output.WriteLine(line.Text.TrimEnd());
        }
        if (isEmpty)
            Errors.WriteLine(empty);
    }

    private string Describe(ApiException rejected)
    {
        JsonElement problem = rejected.Problem,
            exception = problem.Field("exception");
        if (exception.TextOrNull("type") is { } type)
        {
            string message = exception.Text("message");
            string summary = message.StartsWith(type, StringComparison.Ordinal) ? message : $"{type}: {message}";
            string text = exception.Text("traceback") is { Length: > 0 } traceback ? traceback.TrimEnd() : summary;
            return $"{Sanitize(text)}\n";
        }
        string next = rejected.Advice
            ?? rejected.Status switch
            {
                400 or 413 => "correct this and run the command again",
                401 => $"set {ApiClient.TokenVariable} to a valid token",
                403 => $"check --tenant, and the roles of the token in {ApiClient.TokenVariable}",
                404 when problem.TextOrNull("type") == "urn:iridium:problem:function-not-found" =>
                    "`iridium deployments show NAME` lists a deployment's functions",
                404 when problem.TextOrNull("type") == "urn:iridium:problem:file-not-found" =>
                    "`iridium files list PROGRAM` lists a program's files",
                404
                or 409
                    when problem
                        .Text("type")
                        .StartsWith("urn:iridium:problem:pending-call-", StringComparison.Ordinal) =>
                    "`iridium pending` lists the calls that can be decided",
                404 when rejected.Message.Contains("no group of failures '") =>
                    "check the id and --tenant; `iridium failures` lists the groups",
                404 when rejected.Message.Contains("no job '") =>
                    "check the id and --tenant; `iridium jobs` lists the jobs",
                404 => "check the name and --tenant; `iridium deployments` and `iridium ps` list what exists",
                409 when problem.TextOrNull("reason") is { } reason => RetryCommand.AdviceFor(reason),
                429 when problem.TextOrNull("type") == "urn:iridium:problem:quota-exceeded" =>
                    "try again later, or see `iridium tenants limits`",
                429 or 503 => "try again later",
                504 when problem.TextOrNull("callId") is { } id => $"`iridium result {id}` waits for the result",
                >= 500 => "see the node's log",
                _ => "correct the cause and run the command again",
            };
        return string.Concat(problem.Items("errors").Select(error => $"{Sanitize(error.Text("text"))}\n"))
            + new UserError(rejected.Message, Api.Address, next).ToText();
    }
}
