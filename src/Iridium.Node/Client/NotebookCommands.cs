using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Node.Options;
using Iridium.Node.Terminal;

namespace Iridium.Node.Client;

/// <summary><c>notebooks</c>, and its commands for cells and files.</summary>
internal static class NotebookCommands
{
    /// <summary>Proxies commonly close a request that is silent for a minute.</summary>
    private const string PollTime = "30s";

    public static Command Create(ClientCommands commands)
    {
        var name = new Argument<string>("notebook") { Description = "The notebook's name" };
        var code = new Argument<string>("code") { Description = "Python, or - to read it from standard input" };
        var id = new Argument<string>("id") { Description = "The cell's call id" };
        var key = new Option<string>("--idempotency-key")
        {
            Description = "Cells with the same key run once, and get the same result",
            HelpName = "key",
        };
        var timeout = new Option<string>("--timeout")
        {
            Description = "How long to wait, such as 10s; the default is no limit",
            HelpName = "duration",
        };
        var noWait = new Option<bool>("--no-wait") { Description = "Stop waiting when the cell needs an approval" };

        string PathOf(ParseResult words) => $"/notebooks/{ApiClient.Segment(words.GetRequiredValue(name))}";
        Waiting WaitingOf(ParseResult words) => new(words.GetValue(timeout), !words.GetValue(noWait));
        Symbol[] subcommands =
        [
            commands.Define(
                "run",
                "Run a cell, and print its output and value: iridium notebooks run scratch '1 + 1'",
                [name, code, key, timeout, noWait],
                (words, session) =>
                    RunAsync(
                        session,
                        PathOf(words),
                        words.GetRequiredValue(code),
                        words.GetValue(key),
                        WaitingOf(words)
                    )
            ),
            commands.Define(
                "result",
                "Wait for a cell, and print its output and value; `iridium cancel` cancels it",
                [id, timeout, noWait],
                async (words, session) =>
                {
                    Waiting waiting = WaitingOf(words);
                    JsonElement cell = await GetAsync(session, words.GetRequiredValue(id), waiting.Timeout, false);
                    await FinishAsync(session, cell, waiting, printed: "");
                }
            ),
            commands.Define("cells", "Print a notebook's latest cells with their results", [name], (words, session) =>
                PrintCellsAsync(session, PathOf(words))
            ),
            commands.Define(
                "tools",
                "Print what a model is told about a notebook's tools",
                [name],
                async (words, session) =>
                {
                    JsonElement tools = await session.Api.GetAsync($"{PathOf(words)}/tools");
                    session.Print(tools, tools.Text("description"));
                }
            ),
            FileCommands.Create(
                commands,
                name,
                "Read and change a notebook's files",
                "notebooks files",
                "chat-7",
                words => $"{PathOf(words)}/files"
            ),
            commands.Define(
                "delete",
                "Remove a notebook with its variables and files",
                [name],
                async (words, session) =>
                {
                    await session.Api.SendAsync(HttpMethod.Delete, PathOf(words));
                    session.Confirm($"Deleted the notebook {words.GetValue(name)}.");
                }
            ),
        ];
        return commands.Define("notebooks", "List notebooks, or run and read their cells", subcommands, (_, session) =>
            session.PrintTableAsync(
                session.Api.ListAsync("/notebooks"),
                "There are no notebooks. `iridium notebooks run NAME CODE` creates one.",
                ("NAME", notebook => notebook.Text("name")),
                ("STATUS", notebook => notebook.Text("status")),
                ("CALLS", notebook => notebook.Number("calls").ToString(CultureInfo.InvariantCulture)),
                ("CREATED", notebook => ClientSession.Format(notebook.Time("createdAt")))
            )
        );
    }

    /// <param name="Timeout">Null for no limit.</param>
    private sealed record Waiting(string? Timeout, bool WaitsForApprovals);

    private static async Task RunAsync(ClientSession session, string path, string code, string? key, Waiting waiting)
    {
        if (code == "-")
        {
            using var input = new StreamReader(StandardStreams.OpenInput());
            code = await input.ReadToEndAsync(session.Interrupted);
        }
        string route = ApiClient.WithQuery($"{path}/cells/stream", ("timeout", waiting.Timeout ?? "60m"));
        string body = new JsonObject { ["code"] = code }.ToJsonString();
        string printed = "";
        await foreach (JsonElement next in session.Api.ReadEventsAsync(route, HttpMethod.Post, body, key))
        {
            if (next.TextOrNull("output") is not { } output)
                await FinishAsync(session, next.Field("result"), waiting, printed);
            else if (!session.Json)
            {
                printed += output;
                await session.Output.WriteAsync(ClientSession.Sanitize(output));
                await session.Output.FlushAsync(session.Interrupted);
            }
        }
    }

    private static Task<JsonElement> GetAsync(ClientSession session, string id, string? wait, bool waitsForApprovals) =>
        session.Api.GetAsync(
            ApiClient.WithQuery(
                $"/cells/{ApiClient.Segment(id)}",
                ("wait", wait ?? PollTime),
                ("waitForApprovals", waitsForApprovals ? "true" : null)
            )
        );

    /// <summary>Waits for a cell as far as the options say, and prints what has not been streamed.</summary>
    private static async Task FinishAsync(ClientSession session, JsonElement cell, Waiting waiting, string printed)
    {
        HashSet<string> announced = [];
        while (cell.Text("status") is "running" or "waitingForApproval")
        {
            foreach (
                JsonElement call in cell.Items("pending").Where(call => !session.Json && announced.Add(call.Text("id")))
            )
            {
                string line =
                    $"Waiting for the approval of {call.Text("function")} {call.Text("arguments")}: "
                    + $"iridium pending complete|fail {call.Text("id")}";
                await session.Errors.WriteLineAsync(ClientSession.Sanitize(line));
            }
            bool isPaused = cell.Items("pending").Length > 0;
            if (waiting.Timeout is not null || (isPaused && !waiting.WaitsForApprovals))
                break;
            cell = await GetAsync(session, cell.Text("callId"), isPaused ? "2s" : null, isPaused);
        }
        if (session.Json)
            session.PrintValue(cell);
        else
            PrintRest(session, cell, printed);
        await session.Output.FlushAsync(session.Interrupted);
        if (cell.Text("status") == "failed")
            throw new CommandFailedException();
        if (cell.Text("status") != "completed")
        {
            string next = $"`iridium notebooks result {cell.Text("callId")}` waits for it";
            throw new UserErrorException(new("the cell has not ended", session.Api.Address, next, ExitCode.Stopped));
        }
    }

    private static void PrintRest(ClientSession session, JsonElement cell, string printed)
    {
        // Output that was cut does not continue what was streamed, so it is printed from where the two differ.
        string output = cell.Text("output");
        session.Output.Write(ClientSession.Sanitize(output[output.AsSpan().CommonPrefixLength(printed)..]));
        if (cell.TextOrNull("value") is { } value)
            session.Output.WriteLine(ClientSession.Sanitize(output is "" or [.., '\n'] ? value : $"\n{value}"));
        session.Output.Flush();
        // The text for a model has the output and the value, and then the error and the notes on tool calls.
        string shown = string.Join('\n', new[] { output.TrimEnd('\n'), cell.Text("value") }.Where(part => part != ""));
        string text = cell.Text("text");
        bool hasNotes =
            cell.Text("status") == "failed" || cell.Items("toolCalls").Any(call => call.Text("status") == "notAwaited");
        if (hasNotes && text.StartsWith(shown, StringComparison.Ordinal))
            session.Errors.WriteLine(ClientSession.Sanitize(text[shown.Length..].TrimStart('\n')));
    }

    private static async Task PrintCellsAsync(ClientSession session, string path)
    {
        foreach (JsonElement cell in (await session.Api.GetAsync($"{path}/cells")).Items())
        {
            JsonElement result = cell.Field("result");
            string startedAt = ClientSession.Format(cell.Time("startedAt"));
            string heading = $"# Cell {cell.Number("number")}, {startedAt}, {result.Text("status")}";
            string reply = string.Concat(result.Text("text").Split('\n').Select(line => $"#> {line}\n"));
            session.Print(cell, $"{heading}\n{cell.Text("code").TrimEnd()}\n{reply}");
        }
    }
}
