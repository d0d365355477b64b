using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Reminds the orders that are not paid in one batch, and deletes the carts that are not paid in another, while some of
/// both are being paid. No program is acted on twice, or after its payment.
/// </summary>
internal sealed class BatchWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "fleet";

    private const string Source = """
        from iridium import label
        log = []
        def add(entry):
            log.append(entry)
            label(paid="yes" if "paid" in log else "no")
            return log
        """;

    private static readonly Dictionary<string, string> Unpaid = new() { ["paid"] = "no" };

    private readonly List<ProgramId> _programs = [];

    /// <summary>The programs that a client tries to pay, each with whether it was still there.</summary>
    private readonly Dictionary<ProgramId, bool> _payments = [];

    private readonly Dictionary<JobAction, string> _jobs = [];
    private TimeSpan _began;

    public override async Task SetUpAsync()
    {
        foreach (string deployment in (string[])["order", "cart"])
        {
            await Clients.DeployAsync(Tenant, deployment, Source);
            for (int key = Random.Next(2, 6); key > 0; key--)
            {
                _programs.Add(ProgramId.Create(Tenant, deployment, $"{key}"));
                await Clients.CallOnceAsync<string[]>(_programs[^1], "add", "placed");
            }
        }
    }

    public override async Task RunAsync()
    {
        await SometimeAsync();
        _began = Now;
        Batch reminder = BatchOf(JobAction.Call, "order") with { Function = "add", Arguments = ["reminded"] };
        ProgramId[] paid = [.. _programs.Where(_ => Random.Chance(0.5))];
        await Task.WhenAll([
            StartAsync(reminder),
            StartAsync(BatchOf(JobAction.Delete, "cart")),
            .. paid.Select(PayAsync),
        ]);
    }

    public override async Task CheckAsync()
    {
        await World.UntilAsync("all jobs have ended", () => World.Store.Read(StoreChecks.RunningJobs) == 0);
        bool isExact = !World.Store.MayHaveLost(_began);
        Dictionary<string, JobOutcomeStatus> outcomes = isExact ? await ReadOutcomesAsync() : [];
        foreach (ProgramId program in _programs)
        {
            string[] log = await TryAddAsync(program, "checked");
            bool isActedOn = program.Deployment == "order" ? log.Contains("reminded") : !log.Contains("placed");
            string history = string.Join(' ', log);
            Check(
                log.Count(entry => entry == "reminded") <= 1,
                program,
                $"A batch acts once, but its log is: {history}"
            );
            Check(
                !history.Contains("paid reminded"),
                program,
                "The filter holds for the call, but it was paid before."
            );
            if (!isExact)
                continue;
            bool isPaidInTime = _payments.GetValueOrDefault(program);
            Check(!isPaidInTime || log.Contains("placed"), program, "A paid cart is not deleted, but this one was.");
            // A quarantined program cannot be called, and its outcome says so.
            if (World.HasQuarantined)
                continue;
            Check(
                isActedOn || _payments.ContainsKey(program),
                program,
                "A batch reaches every match, but not this one."
            );
            bool hasSucceeded =
                outcomes.GetValueOrDefault(program.Name, JobOutcomeStatus.Skipped) == JobOutcomeStatus.Succeeded;
            Check(isActedOn == hasSucceeded, program, $"An outcome says what was done, but its log is: {history}");
        }
    }

    private Batch BatchOf(JobAction action, string deployment) =>
        new(action, new ProgramQuery { Deployment = deployment, Labels = Unpaid })
        {
            // A low rate leaves time for payments and faults between the selection of a program and the action.
            Rate = Random.Chance(0.7) ? 1 : null,
            IdempotencyKey = World.Items.Next(),
        };

    private async Task StartAsync(Batch batch)
    {
        JobDescription job = await Clients.RetryAsync(null, $"the batch for {batch.Query.Deployment}", node =>
            node.Client.ForTenant(Tenant).Jobs.StartAsync(batch)
        );
        _jobs.Add(batch.Action, job.Id);
    }

    private async Task PayAsync(ProgramId program)
    {
        await World.DelayAsync(0.01, 5);
        _payments[program] = (await TryAddAsync(program, "paid")).Contains("placed");
    }

    /// <returns>The program's log; empty if the program was deleted during the call.</returns>
    private async Task<string[]> TryAddAsync(ProgramId program, string entry)
    {
        try
        {
            return await Clients.CallOnceAsync<string[]>(program, "add", entry);
        }
        catch (Exception gone)
            when (program.Deployment == "cart" && gone is ProgramEndedException or CallNotFoundException)
        {
            return [];
        }
    }

    private async Task<Dictionary<string, JobOutcomeStatus>> ReadOutcomesAsync()
    {
        Dictionary<string, JobOutcomeStatus> all = [];
        foreach (string id in _jobs.Values)
        {
            JobDescription? job = await Clients.RetryAsync(null, "the job", node => JobsOf(node).GetAsync(id));
            List<JobOutcome> outcomes = await Clients.RetryAsync(null, "the outcomes", node =>
                JobsOf(node).ListOutcomesAsync(id).ToListAsync().AsTask()
            );
            int succeeded = outcomes.Count(outcome => outcome.Status == JobOutcomeStatus.Succeeded);
            World.Log.Check(
                job?.Status == JobStatus.Completed && job.Succeeded == succeeded && job.Total == outcomes.Count,
                null,
                $"A batch completes and counts each outcome once, but it has {outcomes.Count} and is: {job}"
            );
            foreach (JobOutcome outcome in outcomes)
                all.Add(outcome.Program, outcome.Status);
        }
        return all;

        static IIridiumJobs JobsOf(SimulatedNode node) => node.Client.ForTenant(Tenant).Jobs;
    }
}
