using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Palladium;
using Iridium.Palladium.Errors;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The forms of a program's page, and what they do.</summary>
internal static class ProgramActions
{
    /// <summary>Keeps a large or deeply nested result from inflating the page.</summary>
    private const int MaxShownResult = 20_000;

    /// <summary>Bounds the page's size, because the tenant's code decides how many functions there are.</summary>
    private const int MaxForms = 50;

    /// <summary>Bounds a form's size, because the tenant's code decides how many parameters there are.</summary>
    private const int MaxFields = 50;

    private static readonly JsonSerializerOptions Readable = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static async Task<Html> ButtonsAsync(Visit visit, ProgramDescription program)
    {
        ProgramId id = program.Id;
        bool isAdmin = visit.Can(IridiumRoles.Admin);
        bool canOperate = visit.Can(IridiumRoles.Operate);
        bool canMove = isAdmin && visit.SeesCluster && program.IsDurable && !program.HasEnded;
        IEnumerable<ClusterMember> members = canMove ? await visit.Cluster.GetMembersAsync(visit.Cancellation) : [];
        IEnumerable<string> aliases = members.Select(member => member.Alias).OfType<string>();
        string[] nodes = [.. aliases.Where(alias => alias != program.Node).Order(StringComparer.Ordinal)];
        Html move = When(
            nodes.Length > 0,
            $"""
            <form class="joined" method="post" action="{visit.Link("move", id)}"
              data-confirm="Move {id.Name}? Its calls wait while it moves." data-target="result">
              <select name="to" aria-label="Node to move to">{Each(nodes, node => $"<option>{node}</option>")}
              </select><button>Move</button></form>
            """
        );
        string question = $"Terminate {id.Name}? It stops for good, and its data is kept.";
        Html terminate = Button(visit.Link("terminate", id), "Terminate", question, "danger");
        question = $"Delete {id.Name} with its state, its history and its unnamed children? This cannot be undone.";
        Html delete = Button(visit.Link("delete", id), "Delete", question, "danger");
        return $"""
            {(program.IsDurable ? LinkButton(visit.Link("debug", id), "Debug", "primary") : None)}
            {(program.IsDurable ? LinkButton(visit.Link("activity", ("program", id.Name)), "Runs") : None)}
            {move}
            {(canOperate ? ResumeButtons(visit, program) : None)}
            {RetryActions.RenderButtons(visit, program)}
            {DismissButton(visit, program)}
            {(isAdmin && !program.HasEnded ? terminate : None)}
            {(isAdmin && id.Node is null ? delete : None)}
            """;
    }

    private static Html DismissButton(Visit visit, ProgramDescription program) =>
        visit.Can(IridiumRoles.Operate) && program is { OpenFailures: > 0, Id: var id }
            ? Button(visit.Link("dismiss", id), "Dismiss", $"Mark the failures of {id.Name} as dealt with?")
            : None;

    private static Html ResumeButtons(Visit visit, ProgramDescription program)
    {
        ProgramId id = program.Id;
        string link = visit.Link("resume", id);
        if (program.Status != ProgramStatus.Faulted)
            return None;
        Html resume = Button(link, "Resume", $"Let {id.Name} run again? It may crash its node again.");
        Html skip = Button(
            visit.Link("resume", id, ("skip", 1)),
            "Skip the call",
            $"Fail the call that caused the fault, and let {id.Name} run again?"
        );
        return $"{resume}{skip}";
    }

    public static async Task<Html> FormsAsync(Visit visit, ProgramDescription program)
    {
        if (program.HasEnded || !visit.Can(IridiumRoles.Call))
            return None;
        if (program.Kind != ProgramKind.Service)
            return Card("Input", ReplyForm(visit.Link("input", program.Id), TextField("Line", "line"), "Send"));
        DeploymentInterface code = await InterfaceOfAsync(visit, program.Id.Deployment);
        return CallForms(visit, code, program.Id.Name, asksForKey: false);
    }

    /// <summary>One form per function, made from its signature.</summary>
    public static Html CallForms(Visit visit, DeploymentInterface code, string name, bool asksForKey) =>
        code.Functions.IsEmpty
            ? None
            : Card(
                "Call a function",
                Each(code.Functions.Take(MaxForms), function => CallForm(visit, function, name, asksForKey))
            );

    private static Html CallForm(Visit visit, FunctionDescription function, string name, bool asksForKey)
    {
        string call = visit.Link("call", ("name", name), ("function", function.Name));
        Html help = When(function.Documentation is not null, $"""<p class="muted">{function.Documentation}</p>""");
        Html key = asksForKey ? TextField("Instance key", "key", "Empty for the singleton") : None;
        Html arguments = Each(function.Parameters.Take(MaxFields), parameter =>
        {
            Html required = When(parameter.IsRequired, $"required");
            return TextField(
                parameter.Name,
                $"argument:{parameter.Name}",
                parameter.JsonType ?? "JSON or text",
                required
            );
        });
        return $"""
            <details class="function" data-function="{function.Name}">
            <summary><code>{function.Signature}</code></summary>
            {ReplyForm(call, $"{help}{key}{arguments}", "Call", style: "primary")}</details>
            """;
    }

    public static async Task<Html> CallAsync(Visit visit)
    {
        string function = visit.Text("function") ?? "";
        ProgramHandle program = visit.Field("key") is { Length: > 0 } key
            ? visit.Client.GetProgram(visit.Name, key)
            : visit.Program;
        DeploymentInterface code = await InterfaceOfAsync(visit, program.Id.Deployment);
        JsonObject arguments = [];
        FunctionDescription? signature = code.Functions.FirstOrDefault(one => one.Name == function);
        foreach ((string name, string? type, _) in signature?.Parameters ?? [])
        {
            if (visit.Field($"argument:{name}") is { Length: > 0 } text)
                arguments[name] = type == "string" ? text : JsonOrText(text);
        }
        // A workflow can wait for days, and the page must not.
        var options = new CallOptions { Timeout = TimeSpan.FromSeconds(5) };
        Html link =
            visit.Field("key").Length > 0 ? Anchor(visit.Link("program", program.Id), $"Open {program.Id.Name}") : None;
        try
        {
            var json = new JsonArguments(JsonSerializer.SerializeToElement(arguments));
            JsonElement result = await program.CallAsync<JsonElement>(function, [json], options, visit.Cancellation);
            return $"{Result(result)}{link}";
        }
        catch (CallTimeoutException)
        {
            return $"""
                <div class="notice">The call has not returned yet, and continues.
                  The timeline will show its result.</div>{link}
                """;
        }
        catch (PythonException raised)
            when (raised is UncaughtException or LimitException && !visit.Caller.HasAny(IridiumRoles.Read))
        {
            // A traceback shows source code and variables.
            throw new BadHttpRequestException(raised.Message, StatusCodes.Status422UnprocessableEntity);
        }
    }

    public static Html QueryForm(Visit visit, ProgramDescription program)
    {
        Html attributes = $"required spellcheck=\"false\"";
        Html field = TextField("A Python expression. It changes nothing.", "expression", "len(items)", attributes);
        return program.HasEnded ? None : Card("Query", ReplyForm(visit.Link("query", program.Id), field, "Evaluate"));
    }

    public static async Task<Html> QueryAsync(Visit visit) =>
        Result(await visit.Program.QueryAsync<JsonElement>(visit.Field("expression"), visit.Cancellation));

    public static async Task<Html> WriteInputAsync(Visit visit)
    {
        await visit.Program.WriteLineAsync(visit.Field("line"), visit.Cancellation);
        return None;
    }

    public static async Task<Html> MoveAsync(Visit visit)
    {
        await visit.Program.MoveAsync(visit.Field("to"), visit.Cancellation);
        return Done($"The program runs on {visit.Field("to")}.");
    }

    public static async Task<Html> ResumeAsync(Visit visit)
    {
        await visit.Program.ResumeAsync(skip: visit.Text("skip") is not null, visit.Cancellation);
        return Done($"The program was resumed.");
    }

    public static async Task<Html> DismissAsync(Visit visit)
    {
        await visit.Program.DismissFailuresAsync(visit.Cancellation);
        return Done(H($"The failures were dismissed."));
    }

    public static async Task<Html> CancelAsync(Visit visit)
    {
        if (!CallId.TryParse(visit.Text("call"), out CallId? call))
            throw new BadHttpRequestException("'call' must be the id of a call.");
        bool isCancelled = await visit.Client.CancelAsync(call, visit.Cancellation);
        return Done($"{(isCancelled ? "The call was cancelled." : "The call had already completed.")}");
    }

    public static Html RestoreForm(Visit visit, ProgramDescription program, IEnumerable<TimelineEntry> timeline)
    {
        IEnumerable<TimelineEntry> restorable = timeline
            .Where(entry => entry is { SequenceNr: not null, IsStep: false, Kind: not TimelineEntryKind.Upgrade })
            .DistinctBy(entry => entry.SequenceNr);
        Html points = Each(restorable, entry =>
        {
            string time = Format($"{entry.Time.UtcDateTime:HH:mm:ss} UTC");
            return $"""<option value="{entry.SequenceNr}">{entry.Name}, {time}, entry {entry.SequenceNr}</option>""";
        });
        bool hasHandledItsEvent = program.Status == ProgramStatus.Completed && EventNames.IsOwnName(program.Id.Name);
        if (!visit.Can(IridiumRoles.Admin) || points.IsEmpty || hasHandledItsEvent)
            return None;
        string question =
            $"Return {program.Id.Name} to that point, code and state? "
            + "Unfinished runs that began later are cancelled, and the tasks and timers of runs that have ended are "
            + "dropped. What it has done outside is not undone.";
        Html field = $"""
            <label class="grow">To the state after <select name="to" required>
            <option value="">Choose from the timeline</option>{points}</select></label>
            """;
        return Card("Restore", ReplyForm(visit.Link("restore", program.Id), field, "Restore", question, "danger"));
    }

    public static async Task<Html> RestoreAsync(Visit visit)
    {
        await visit.Program.RestoreAsync(RestorePoint.Parse(visit.Field("to")), visit.Cancellation);
        visit.Site.Histories.Invalidate(visit.Program.Id);
        return Done($"The program was restored.");
    }

    public static async Task<Html> TerminateAsync(Visit visit)
    {
        await visit.Program.TerminateAsync(visit.Cancellation);
        return Done($"The program was terminated.");
    }

    public static async Task<Html> DeleteAsync(Visit visit)
    {
        await visit.Program.DeleteAsync(visit.Cancellation);
        string name = visit.Program.Id.Name;
        bool hasChildren =
            await visit.Client.CountProgramsAsync(new ProgramQuery { Parent = name }, visit.Cancellation) > 0;
        visit.SetLocation(visit.Link("programs", ("parent", hasChildren ? name : null)));
        return None;
    }

    private static async Task<DeploymentInterface> InterfaceOfAsync(Visit visit, string deployment) =>
        await visit.Client.GetDeploymentAsync(deployment, visit.Cancellation) is null
            ? new DeploymentInterface(null, [])
            : await visit.Client.GetDeploymentHandle(deployment).GetInterfaceAsync(null, visit.Cancellation);

    /// <summary>Deep JSON stays on one line, because its indentation could be sixty times as long as itself.</summary>
    public static string Indent(JsonElement json)
    {
        ReadOnlySpan<byte> text = JsonMarshal.GetRawUtf8Value(json);
        var reader = new Utf8JsonReader(text, new JsonReaderOptions { MaxDepth = int.MaxValue });
        long levels = 0;
        while (reader.Read())
            levels += reader.CurrentDepth;
        return levels <= MaxShownResult + text.Length / 2
            ? JsonSerializer.Serialize(json, Readable)
            : json.GetRawText();
    }

    private static Html Result(JsonElement result) => Done($"<pre>{Excerpt.Of(Indent(result), MaxShownResult)}</pre>");

    public static JsonNode? JsonOrText(string text)
    {
        try
        {
            return JsonNode.Parse(text);
        }
        catch (JsonException)
        {
            return text;
        }
    }
}
