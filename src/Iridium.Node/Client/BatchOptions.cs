using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary>The options by which a command acts on many programs of a deployment, and the run of that batch.</summary>
/// <param name="action">The command's name, which is also the batch's action.</param>
/// <param name="done">The action's past participle, such as Deleted.</param>
internal sealed class BatchOptions(string action, string done)
{
    private const int MaxShownOutcomes = 10;

    private readonly FilterOptions _filters = new();

    private readonly Option<bool> _yes = Confirmation.NewOption();

    private readonly Option<bool> _dryRun = new("--dry-run")
    {
        Description = "Show the programs that it would act on, try a call or a retry on copies, and change nothing",
    };

    private readonly Option<int?> _rate = new("--rate")
    {
        Description = "The most programs to act on in a second; the default is no limit",
        HelpName = "count",
    };

    private readonly Option<bool> _noWait = new("--no-wait")
    {
        Description = "Print the id of the batch's job instead of waiting for it",
    };

    public Option<bool> All { get; } = new("--all") { Description = "Act on all programs of the deployment" };

    public bool IsDryRun(ParseResult words) => words.GetValue(_dryRun);

    public bool IsConfirmed(ParseResult words) => words.GetValue(_yes);

    public Option[] Options => [.. _filters.All, All, _yes, _dryRun, _rate, _noWait];

    /// <summary>Returns whether the command line asks for a batch, which can also be of one program.</summary>
    public bool AreGiven(ParseResult words) => words.GetValue(All) || AreGivenBesideAll(words);

    public bool AreGivenBesideAll(ParseResult words) => IsDryRun(words) || HasFilterOrPace(words);

    /// <summary>Returns whether it asks for a batch, for a command that has a dry run of its own.</summary>
    public bool AreGivenBesideDryRun(ParseResult words) => words.GetValue(All) || HasFilterOrPace(words);

    /// <summary>Shows what a batch would act on, asks, and runs it.</summary>
    /// <param name="target">A deployment, or one program.</param>
    /// <param name="details">The batch's properties that belong to its action.</param>
    /// <param name="impliesAll">Whether another option has made a name without a key mean the whole deployment.</param>
    public async Task RunAsync(
        ParseResult words,
        ClientSession session,
        string target,
        JsonObject? details = null,
        string? idempotencyKey = null,
        bool impliesAll = false
    )
    {
        bool isOne = target.Contains('/') || !(impliesAll || words.GetValue(All) || _filters.AreGiven(words));
        if (isOne && words.GetValue(All))
            throw new UserErrorException(
                new($"--all needs a deployment, and `{target}` is a program", $"iridium {action}", "leave out the key")
            );
        string body = BodyOf(words, target, isOne, details ?? []);
        if (isOne)
            await RequireProgramAsync(session, target);
        if (words.GetValue(_dryRun))
        {
            PrintDryRun(session, await PreviewAsync(session, body, dryRun: true), target);
            return;
        }
        bool isConfirmed = isOne || words.GetValue(_yes);
        bool isForScript = session.Json || words.GetValue(_noWait);
        if (!isOne && !(isConfirmed && isForScript))
        {
            JsonElement preview = await PreviewAsync(session, body, dryRun: false);
            if (preview.Number("count") == 0 && !isForScript)
            {
                session.Confirm(Describe(preview, target));
                return;
            }
            // Standard output is for the result, and the programs belong to the question.
            TextWriter writer = isConfirmed ? session.Output : session.Errors;
            writer.WriteLine(ClientSession.Sanitize(Describe(preview, target)));
            writer.Flush();
            if (!isConfirmed)
                await Confirmation.RequireAsync(session, $"{Capitalize(action)} {Programs(preview.Number("count"))}");
        }
        JsonElement job = await JobCommands.StartAsync(session, HttpMethod.Post, "/jobs", body, idempotencyKey);
        bool resumesFailures = action == "retry" && details?["waiting"]?.GetValue<bool>() != true;
        await JobCommands.FollowAsync(session, job, words.GetValue(_noWait), ended =>
            ReportAsync(session, ended, resumesFailures ? target.Split('/')[0] : null)
        );
    }

    private static string Programs(long count) => count == 1 ? "1 program" : $"{count:N0} programs";

    private static string Capitalize(string word) => $"{char.ToUpperInvariant(word[0])}{word[1..]}";

    private static string LineOf(JsonElement outcome)
    {
        string detail = outcome.Text("detail").ReplaceLineEndings(" ");
        return $"  {outcome.Text("program")}  {outcome.Text("status")}  {detail}".TrimEnd();
    }

    private static async Task RequireProgramAsync(ClientSession session, string program)
    {
        try
        {
            await session.Api.GetAsync($"/programs/{ApiClient.PathOf(program)}");
        }
        catch (ApiException rejected) when (rejected.Status == 403)
        {
            // The role operate may act on a program that it cannot read. The batch has its own check of roles.
        }
    }

    private static async Task<JsonElement> PreviewAsync(ClientSession session, string body, bool dryRun)
    {
        string path = ApiClient.WithQuery("/jobs/preview", ("dryRun", dryRun ? "true" : null));
        JsonElement preview = (await session.Api.SendAsync(HttpMethod.Post, path, body)).Body;
        JsonElement search = preview.Field("search");
        SearchPrinter.WarnOfErrors(session, search);
        if (search.TextOrNull("status") is null or "completed")
            return preview;
        string resource = search.Text("status") == "outOfBytes" ? "bytes" : "fuel";
        throw new UserErrorException(
            new(
                $"the filter ran out of {resource} at {search.Text("last")}, and nothing was changed",
                session.Api.Address,
                "check that the filter does not loop, or add other filters",
                ExitCode.Stopped
            )
        );
    }

    private bool HasFilterOrPace(ParseResult words) =>
        _filters.AreGiven(words) || words.GetValue(_noWait) || words.GetValue(_rate) is not null;

    private string BodyOf(ParseResult words, string target, bool isOne, JsonObject details)
    {
        JsonObject body = _filters.ToJson(words);
        body["action"] = action;
        body["deployment"] = target.Split('/')[0];
        body["rate"] = words.GetValue(_rate);
        if (isOne)
            body["programs"] = new JsonArray(JsonValue.Create(target));
        foreach ((string name, JsonNode? value) in details)
            body[name] = value?.DeepClone();
        return body.ToJsonString();
    }

    private string Describe(JsonElement preview, string target)
    {
        long count = preview.Number("count");
        if (count == 0)
            return $"No program of {target} matches and has anything to {action}.";
        JsonElement[] sample = preview.Items("sample");
        int width = sample.Max(program => (int?)program.Text("id").Length) ?? 0;
        List<string> lines =
        [
            $"{Programs(count)} of {target} to {action}:",
            .. sample.Select(program => $"  {program.Text("id").PadRight(width)}  {ListCommand.StatusOf(program)}"),
        ];
        if (count > sample.Length)
            lines.Add($"  and {count - sample.Length:N0} more");
        return string.Join('\n', lines);
    }

    private void PrintDryRun(ClientSession session, JsonElement preview, string target)
    {
        List<string> lines = [Describe(preview, target)];
        JsonElement[] trials = preview.Items("trials");
        JsonElement[] failed = [.. trials.Where(trial => trial.Text("status") == "failed")];
        if (trials.Length > 0)
        {
            int succeeded = trials.Count(trial => trial.Text("status") == "succeeded");
            lines.Add(
                $"On copies of {Programs(trials.Length)}, {succeeded:N0} succeeded and {failed.Length:N0} failed:"
            );
            lines.AddRange(failed.Take(MaxShownOutcomes).Select(LineOf));
            lines.AddRange(
                trials.Where(trial => trial.Text("status") != "failed").Take(MaxShownOutcomes).Select(LineOf)
            );
        }
        lines.Add("This was a dry run. Nothing was changed.");
        session.Print(preview, string.Join('\n', lines));
        if (failed.Length > 0)
            throw new CommandFailedException();
    }

    /// <param name="resumed">The deployment whose failed calls go on after the batch; otherwise null.</param>
    private async Task ReportAsync(ClientSession session, JsonElement job, string? resumed)
    {
        string failed = resumed is null ? "failed" : "failed at once";
        List<string> lines =
        [
            $"{done} {Programs(job.Number("succeeded"))}; {job.Number("failed"):N0} {failed}, and "
                + $"{job.Number("skipped"):N0} skipped (job {job.Text("id")}).",
        ];
        foreach (string status in ((string[])["failed", "skipped"]).Where(one => job.Number(one) > 0 && !session.Json))
        {
            string path =
                $"/jobs/{ApiClient.Segment(job.Text("id"))}/outcomes?status={status}&limit={MaxShownOutcomes}";
            lines.AddRange((await session.Api.GetAsync(path)).Items("items").Select(LineOf));
        }
        if (resumed is not null && job.Number("succeeded") > 0)
            lines.Add($"The calls go on, and can still fail: `iridium ps {resumed} --status failed` lists those.");
        if (resumed is not null && job.Number("failed") > 0)
            lines.Add("For one that has failed, `iridium retry PROGRAM --dry-run` says what you can do.");
        session.Print(job, string.Join('\n', lines));
    }
}
