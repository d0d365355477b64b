using System.CommandLine;
using Iridium.Actors;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;
using Iridium.Node.Terminal;

namespace Iridium.Node.Client;

/// <summary><c>notebooks</c>, and its commands for cells and files.</summary>
internal sealed class NotebookCommands
{
    private readonly TextOption _timeout = new(
        "--timeout",
        "duration",
        "How long to wait, such as 10s; the default is no limit"
    );
    private readonly FlagOption _noWait = new("--no-wait", "Stop waiting when the cell needs an approval");

    public Command Create()
    {
        var name = new TextArgument("notebook", "The notebook's name");
        var code = new TextArgument("code", "Python, or - to read it from standard input");
        var id = new TextArgument("id", "The cell's call id");
        var key = new TextOption(
            "--idempotency-key",
            "key",
            "Cells with the same key run once, and get the same result"
        );

        string PathOf(ClientSession session) => $"/notebooks/{ApiPath.Segment(session.Get(name))}";
        Symbol[] subcommands =
        [
            new ClientCommand(
                "run",
                "Run a cell, and print its output and value: iridium notebooks run scratch '1 + 1'",
                [name, code, key, _timeout, _noWait],
                session => RunAsync(session, PathOf(session), session.Get(code), session.Get(key))
            ),
            new ClientCommand(
                "result",
                "Wait for a cell, and print its output and value; `iridium cancel` cancels it",
                [id, _timeout, _noWait],
                async session =>
                    await FinishAsync(session, await GetAsync(session, session.Get(id), session.Get(_timeout)))
            ),
            new ClientCommand("cells", "Print a notebook's latest cells with their results", [name], session =>
                PrintCellsAsync(session, PathOf(session))
            ),
            new ClientCommand("tools", "Print what a model is told about a notebook's tools", [name], async session =>
                session.Print(await session.Api.GetAsync<NotebookTools>($"{PathOf(session)}/tools"), tools =>
                    tools.Description
                )
            ),
            FileCommands.Create(name, "Read and change a notebook's files", "notebooks files", "chat-7", session =>
                $"{PathOf(session)}/files"
            ),
            new ClientCommand("delete", "Remove a notebook with its variables and files", [name], async session =>
            {
                await session.Api.SendAsync(HttpMethod.Delete, PathOf(session));
                session.Report($"Deleted the notebook {session.Get(name)}.");
            }),
        ];
        return new ClientCommand("notebooks", "List notebooks, or run and read their cells", subcommands, session =>
            session.PrintTableAsync(
                session.ListAsync<NotebookSummary>("/notebooks"),
                $"There are no notebooks in {session.TenantText}. `iridium notebooks run NAME CODE` creates one.",
                ("NAME", notebook => notebook.Name),
                ("STATUS", notebook => notebook.Status),
                ("CALLS", notebook => notebook.Calls),
                ("CREATED", notebook => notebook.CreatedAt)
            )
        );
    }

    private async Task RunAsync(ClientSession session, string path, string code, string? key)
    {
        if (code == "-")
        {
            using var input = new StreamReader(StandardStreams.OpenInput());
            code = await input.ReadToEndAsync(session.Interrupted);
        }
        string route = ApiPath.WithQuery($"{path}/cells/stream", ("timeout", session.Get(_timeout) ?? "60m"));
        key = ApiPath.IdempotencyKey(key);
        var body = new CellBody { Code = code };
        string printed = "";
        await foreach (Received<CellEvent> next in session.Api.ReadEventsAsync<CellEvent>(route, body, key))
        {
            if (next.Value.Output is not { } output)
                await FinishAsync(session, next.Part<CellResult>(nameof(CellEvent.Result)), printed);
            else if (!session.Json)
            {
                printed += output;
                await session.Output.WriteAsync(ClientSession.Sanitize(output));
                await session.Output.FlushAsync(session.Interrupted);
            }
        }
    }

    private static Task<Received<CellResult>> GetAsync(
        ClientSession session,
        string id,
        string? wait,
        bool waitsForApprovals = false
    ) =>
        session.Api.GetAsync<CellResult>(
            ApiPath.WithQuery(
                $"/cells/{ApiPath.Segment(id)}",
                ("wait", wait ?? CallCommands.PollTime),
                ("waitForApprovals", waitsForApprovals)
            )
        );

    /// <summary>Waits for a cell as far as the options say, and prints what has not been streamed.</summary>
    private async Task FinishAsync(ClientSession session, Received<CellResult> cell, string printed = "")
    {
        HashSet<string> announced = [];
        while (cell.Value is { Status: CellStatus.Running or CellStatus.WaitingForApproval } running)
        {
            foreach (PendingCall call in running.Pending.Where(call => !session.Json && announced.Add(call.Id)))
                session.Warn(
                    $"Waiting for the approval of {call.Function} {call.Arguments}: "
                        + $"iridium pending complete|fail {call.Id}"
                );
            bool isPaused = running.Pending.Count > 0;
            if (session.Get(_timeout) is not null || (isPaused && session.Get(_noWait)))
                break;
            cell = await GetAsync(session, $"{running.CallId}", isPaused ? "2s" : null, isPaused);
        }

        if (session.Json)
            session.PrintJson(cell.Json);
        else
            PrintRest(session, cell.Value, printed);
        await session.Output.FlushAsync(session.Interrupted);
        if (cell.Value.Status == CellStatus.Failed)
            throw new CommandFailedException();
        if (cell.Value.Status != CellStatus.Completed)
            throw session.Stopped(
                "the cell has not ended",
                $"`iridium notebooks result {cell.Value.CallId}` waits for it"
            );
    }

    private static void PrintRest(ClientSession session, CellResult cell, string printed)
    {
        // Output that was cut does not continue what was streamed, so it is printed from where the two differ.
        string output = cell.Output;
        session.Output.Write(ClientSession.Sanitize(output[output.AsSpan().CommonPrefixLength(printed)..]));
        if (cell.Value is { } value)
            session.Output.WriteLine(ClientSession.Sanitize(output is "" or [.., '\n'] ? value : $"\n{value}"));
        session.Output.Flush();
        // The text for a model has the output and the value, and then the error and the notes on tool calls.
        string shown = string.Join('\n', new[] { output.TrimEnd('\n'), cell.Value ?? "" }.Where(part => part != ""));
        string text = cell.ToText();
        bool hasNotes =
            cell.Status == CellStatus.Failed || cell.ToolCalls.Any(call => call.Status == ToolCallStatus.NotAwaited);
        if (hasNotes && text.StartsWith(shown, StringComparison.Ordinal))
            session.Warn(text[shown.Length..].TrimStart('\n'));
    }

    private static async Task PrintCellsAsync(ClientSession session, string path)
    {
        foreach (Received<Cell> cell in (await session.Api.GetAsync<Cell[]>($"{path}/cells")).Items<Cell>())
            session.Print(cell, Describe);
    }

    private static string Describe(Cell cell)
    {
        string heading = $"# Cell {cell.Number}, {ClientSession.Format(cell.StartedAt)}, {cell.Result.Status.ToName()}";
        string reply = string.Concat(cell.Result.ToText().Split('\n').Select(line => $"#> {line}\n"));
        return $"{heading}\n{cell.Code.TrimEnd()}\n{reply}";
    }
}
