using System.Collections.Immutable;
using System.CommandLine;
using Iridium.Actors;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary>The options by which a command acts on many programs of a deployment, and the run of that batch.</summary>
/// <param name="action">The command's name, which is also the batch's action.</param>
/// <param name="done">The action's past participle, such as Deleted.</param>
internal sealed class BatchOptions(string action, string done)
{
    /// <summary>Keeps the outcomes of a large batch from scrolling its summary off the screen.</summary>
    private const int MaxShownOutcomes = 10;

    private readonly FilterOptions _filters = new();

    private readonly Option<bool> _yes = ClientCommand.NewYesOption();

    private readonly FlagOption _dryRun = new(
        "--dry-run",
        "Show the programs that it would act on, try a call or a retry on copies, and change nothing"
    );

    private readonly ValueOption<int?> _rate = new(
        "--rate",
        "count",
        "The most programs to act on in a second; the default is no limit"
    );

    private readonly FlagOption _noWait = new("--no-wait", "Print the id of the batch's job instead of waiting for it");

    public Option<bool> All { get; } = new("--all") { Description = "Act on all programs of the deployment" };

    public bool IsDryRun(ClientSession session) => session.Get(_dryRun);

    public Option[] Options => [.. _filters.All, All, _yes, _dryRun, _rate, _noWait];

    /// <summary>Returns whether the command line asks for a batch, which can also be of one program.</summary>
    public bool AreGiven(ClientSession session) => session.Get(All) || AreGivenBesideAll(session);

    public bool AreGivenBesideAll(ClientSession session) => IsDryRun(session) || HasFilterOrPace(session);

    /// <summary>Returns whether it asks for a batch, for a command that has a dry run of its own.</summary>
    public bool AreGivenBesideDryRun(ClientSession session) => session.Get(All) || HasFilterOrPace(session);

    /// <summary>Shows what a batch would act on, asks, and runs it.</summary>
    /// <param name="target">A deployment, or one program.</param>
    /// <param name="withDetails">Adds the properties that belong to the batch's action.</param>
    /// <param name="impliesAll">Whether another option has made a name without a key mean the whole deployment.</param>
    public async Task RunAsync(
        ClientSession session,
        string target,
        Func<BatchBody, BatchBody>? withDetails = null,
        string? idempotencyKey = null,
        bool impliesAll = false
    )
    {
        bool isOne = target.Contains('/') || !(impliesAll || session.Get(All) || _filters.AreGiven(session));
        if (isOne && session.Get(All))
            throw session.Misuse($"--all needs a deployment, and `{target}` is a program", "leave out the key");
        BatchBody body = _filters.ToBatch(session, action, target.Split('/')[0]) with
        {
            Rate = session.Get(_rate),
            Programs = isOne ? [target] : null,
        };
        body = withDetails?.Invoke(body) ?? body;
        if (isOne)
            await RequireProgramAsync(session, target);
        if (session.Get(_dryRun))
        {
            Received<BatchPreview> tried = await PreviewAsync(session, body, dryRun: true);
            session.Print(tried, preview => DescribeDryRun(preview, target));
            if (tried.Value.Trials.Any(trial => trial.Status == JobOutcomeStatus.Failed))
                throw new CommandFailedException();
            return;
        }
        bool isConfirmed = isOne || session.Get(_yes);
        bool isForScript = session.Json || session.Get(_noWait);
        if (!isOne && !(isConfirmed && isForScript))
        {
            BatchPreview preview = (await PreviewAsync(session, body, dryRun: false)).Value;
            if (preview.Count == 0 && !isForScript)
            {
                session.Report(Describe(preview, target));
                return;
            }
            // Standard output is for the result, and the programs belong to the question.
            TextWriter writer = isConfirmed ? session.Output : session.Errors;
            writer.WriteLine(ClientSession.Sanitize(Describe(preview, target)));
            writer.Flush();
            if (!isConfirmed)
                await session.ConfirmAsync($"{Capitalize(action)} {Programs(preview.Count)}");
        }
        Received<JobDescription> job = await JobCommands.StartAsync(
            session,
            HttpMethod.Post,
            "/jobs",
            body,
            idempotencyKey
        );
        bool resumesFailures = action == "retry" && !body.Waiting;
        await JobCommands.FollowAsync(session, job, session.Get(_noWait), ended =>
            ReportAsync(session, ended, resumesFailures ? body.Deployment : null)
        );
    }

    private static string Programs(long count) => ClientSession.Count(count, "program");

    private static string Capitalize(string word) => $"{char.ToUpperInvariant(word[0])}{word[1..]}";

    private static string LineOf(JobOutcome outcome) =>
        $"  {outcome.Program}  {outcome.Status.ToName()}  {outcome.Detail.ReplaceLineEndings(" ")}".TrimEnd();

    private static async Task RequireProgramAsync(ClientSession session, string program)
    {
        try
        {
            await session.Api.GetAsync<ProgramDescription>($"/programs/{ApiPath.Of(program)}");
        }
        catch (ApiException rejected) when (rejected.Status == 403)
        {
            // The role operate may act on a program that it cannot read. The batch has its own check of roles.
        }
    }

    private static Task<Received<BatchPreview>> PreviewAsync(ClientSession session, BatchBody body, bool dryRun) =>
        session.Api.PostAsync<BatchPreview>(ApiPath.WithQuery("/jobs/preview", ("dryRun", dryRun)), body);

    private bool HasFilterOrPace(ClientSession session) =>
        _filters.AreGiven(session) || session.Get(_noWait) || session.Get(_rate) is not null;

    private string Describe(BatchPreview preview, string target)
    {
        long count = preview.Count;
        if (count == 0)
            return $"No program of {target} matches and has anything to {action}.";
        ImmutableArray<ProgramDescription> sample = preview.Sample;
        int width = sample.Max(program => (int?)program.Id.Name.Length) ?? 0;
        List<string> lines =
        [
            $"{Programs(count)} of {target} to {action}:",
            .. sample.Select(program => $"  {program.Id.Name.PadRight(width)}  {ListCommand.StatusOf(program)}"),
        ];
        if (count > sample.Length)
            lines.Add($"  and {count - sample.Length:N0} more");
        return string.Join('\n', lines);
    }

    private string DescribeDryRun(BatchPreview preview, string target)
    {
        List<string> lines = [Describe(preview, target)];
        ImmutableArray<JobOutcome> trials = preview.Trials;
        JobOutcome[] failed = [.. trials.Where(trial => trial.Status == JobOutcomeStatus.Failed)];
        if (trials.Length > 0)
        {
            int succeeded = trials.Count(trial => trial.Status == JobOutcomeStatus.Succeeded);
            lines.Add(
                $"On copies of {Programs(trials.Length)}, {succeeded:N0} succeeded and {failed.Length:N0} failed:"
            );
            lines.AddRange(failed.Take(MaxShownOutcomes).Select(LineOf));
            lines.AddRange(trials.Except(failed).Take(MaxShownOutcomes).Select(LineOf));
        }
        lines.Add("This was a dry run. Nothing was changed.");
        return string.Join('\n', lines);
    }

    /// <param name="resumed">The deployment whose failed calls go on after the batch; otherwise null.</param>
    private async Task ReportAsync(ClientSession session, Received<JobDescription> ended, string? resumed)
    {
        JobDescription job = ended.Value;
        string failed = resumed is null ? "failed" : "failed at once";
        List<string> lines =
        [
            $"{done} {Programs(job.Succeeded)}; {job.Failed:N0} {failed}, and "
                + $"{job.Skipped:N0} skipped (job {job.Id}).",
        ];
        foreach ((string status, long count) in new[] { ("failed", job.Failed), ("skipped", job.Skipped) })
        {
            string path = $"/jobs/{ApiPath.Segment(job.Id)}/outcomes?status={status}&limit={MaxShownOutcomes}";
            if (count > 0 && !session.Json)
                lines.AddRange((await session.Api.GetAsync<Page<JobOutcome>>(path)).Value.Items.Select(LineOf));
        }
        if (resumed is not null && job.Succeeded > 0)
            lines.Add($"The calls go on, and can still fail: `iridium ps {resumed} --status failed` lists those.");
        if (resumed is not null && job.Failed > 0)
            lines.Add("For one that has failed, `iridium retry PROGRAM --dry-run` says what you can do.");
        session.Print(ended, _ => string.Join('\n', lines));
    }
}
