using Iridium.Actors.Client;
using Iridium.Simulator.Model;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>Publishes <see cref="Booking"/>s, disturbs their runs, and finally repairs all that have failed.</summary>
internal sealed class Studio(Simulation world, Clients clients, string name) : Operator(world, clients, name)
{
    private const int MaxBookings = 20;

    /// <summary>The deployment that the handlers call.</summary>
    private const string Books = "books";

    private const string Exists = "SELECT 1 FROM iridium_run WHERE number = $1 AND status <> 'raised'";

    private const string Common = $$"""
        import asyncio, host, random
        from iridium import call, end, http, instance, me, on, send
        def note(tag, draw):
            host.effect(*tag.split(), draw)
        def fetch(tag, address="{{Billing.Address}}"):
            return http.get(f"https://{address}/", headers={"Event": tag.split()[0]})
        def fetch_and_note(tag, draw):
            fetch(tag).raise_for_status()
            note(tag, draw)

        """;

    private const string Handlers = $$"""
        async def work(event):
            draw = random.random()
            books = instance("{{Books}}", event.subject)
            note(f"{event.id} starts", draw)
            for chore in event.data:
                tag = f"{event.id} {chore}"
                if chore == "Limited":
                    note(f"{event.id} requests", draw)
                    await call(host.limited, event.id, chore, draw)
                elif chore == "Call": await call(books.note, tag, draw)
                elif chore == "Fail": fetch_and_note(tag, draw)
                elif chore == "Send": send(books.note, tag, draw)
                elif chore == "FailingSend": send(books.fetch_and_note, tag, draw)
                elif chore == "Timer": send(note, tag, draw, after=6)
                elif chore == "FailingTimer": send(fetch_and_note, tag, draw, after=2)
                elif chore == "TimerToOther": send(books.note, tag, draw, after=3)
                else:
                    if chore == "Sleep": await asyncio.sleep(5)
                    elif chore == "Unsent": fetch(tag, ADDRESS)
                    elif chore == "End": end(me())
                    elif not fetch(tag).ok:
                        task = asyncio.create_task(asyncio.sleep(9))
                        task.cancel()
                        await task
                    note(tag, draw)
            note(f"{event.id} returns", draw)
        @on("Plain")
        async def plain(event): await work(event)
        @on("PerSubject", per="subject")
        async def per_subject(event): await work(event)
        @on("Serial", per="subject", serial=True)
        async def serial(event): await work(event)

        """;

    private readonly List<Booking> _bookings = [];
    private Chore[] _chores = [];
    private Func<Task>[] _habits = [];
    private bool _isCorrected;

    protected override string[] Deployments => [Name, Books];

    public async Task SetUpAsync()
    {
        // A studio that does only a few things, with what endangers them, does them often enough to meet their races.
        (Chore[] Chores, Func<Task> Habit)[] themes =
        [
            ([Chore.Limited, Chore.End], CrowdAsync),
            ([Chore.Call, Chore.Send], DisableAsync),
            ([Chore.TimerToOther], DisableAsync),
            ([Chore.Fail], RepairAsync),
            ([Chore.Fail, Chore.Stray], RepairAsync),
            ([Chore.Unsent], RepairAsync),
            ([Chore.FailingSend, Chore.FailingTimer], RepairAsync),
            ([Chore.Sleep], RestoreAsync),
            ([Chore.Timer], RestoreAsync),
            ([Chore.Call, Chore.Timer], LimitAsync),
        ];
        var chosen = Random.GetItems(themes, Random.Pick(1, 2, 3, 6));
        _chores = [Chore.Sleep, .. chosen.SelectMany(theme => theme.Chores)];
        _habits = [.. chosen.Select(theme => theme.Habit)];
        await Clients.DeployAsync(Name, Books, Common);
        await DeployAsync("192.0.2.2");
    }

    public Task RunAsync() =>
        GuardAsync(async () =>
        {
            for (TimeSpan end = Now + World.Settings.Duration; Now < end; await World.DelayAsync(0.01, 4))
                await (Random.Chance(0.5) ? PublishAsync() : Random.Pick(_habits)());
        });

    /// <summary>Removes the causes of all failures. A redelivery must then be able to repair each.</summary>
    public Task FinishAsync() =>
        GuardAsync(async () =>
        {
            await RemoveCausesAsync();
            // An instance that was restored to the wrong address keeps that until the next deploy.
            if (_chores.Contains(Chore.Unsent) && _bookings.Exists(one => one.IsRestored))
                await DeployAsync(Billing.Address, "\nIS_FINAL = True");
            for (TimeSpan end = Now + World.Patience; FindProblems() is [_, ..] problems; await World.DelayAsync(1, 2))
            {
                World.Log.Check(Now < end, Name, $"{string.Join(". ", problems.Take(3))}.");
                foreach (RunVersion run in ReadRuns(RunStatus.Failed).DistinctBy(DeploymentOf))
                    await RedeliverAsync(run);
            }
        });

    private static string DeploymentOf(RunVersion run) => run.Program.Split('/')[0];

    private string[] FindProblems()
    {
        if (World.Store.MayHaveLost(TimeSpan.Zero))
            return [];
        if (ReadRuns(RunStatus.Queued, RunStatus.Running, RunStatus.Waiting, RunStatus.Failed) is [_, ..] open)
            return [.. open.Select(run => $"Each run ends, and each failed one can be repaired, but {run}")];
        RunVersion[][] history = World.Runs.Read(Name);
        return [.. _bookings.SelectMany(one => one.Audit(history, World.Runs.Effects))];
    }

    /// <summary>Returns the runs that exist now, apart from those whose callers have got their exceptions.</summary>
    private RunVersion[] ReadRuns(params RunStatus[] statuses) =>
        [
            .. from run in World.Runs.Read(Name)
            where statuses.Contains(run[^1].Status)
            where World.Store.Read(Exists, run[^1].Number) == 1
            select run[^1],
        ];

    private async Task DeployAsync(string address, string more = "")
    {
        var source = new ProgramSource($"{Common}{Handlers}ADDRESS = '{address}'{more}", "studio.py");
        await PerformAsync($"deploys the address {address}", node =>
            ClientOf(node).DeployAsync(Name, source, new() { SkipPlan = true })
        );
    }

    /// <summary>Publishes up to three events in a row. Each form of handler has one subject.</summary>
    private Task PublishAsync() =>
        PublishAsync(
            Random.Pick(Enum.GetValues<Form>()),
            [.. Enumerable.Range(0, Random.Next(1, 4)).Select(_ => Random.GetItems(_chores, Random.Next(1, 4)))]
        );

    /// <summary>Ends an instance whose requests must wait longer than its cancelled tasks get to clean up.</summary>
    /// <remarks>That time stops during each request, and is then enough for eight.</remarks>
    private Task CrowdAsync() =>
        PublishAsync(Form.PerSubject, [.. Enumerable.Repeat<Chore[]>([Chore.Limited], 12), [Chore.End]]);

    private async Task PublishAsync(Form form, Chore[][] events)
    {
        foreach (Chore[] chores in events.TakeWhile(_ => _bookings.Count < MaxBookings))
        {
            // After end(me()), a handler that waits would be cancelled by itself, again after each redelivery.
            var booking = new Booking(
                World.Items.Next(),
                form,
                [.. chores.Distinct().OrderBy(one => one == Chore.End)]
            );
            _bookings.Add(booking);
            string[] data = [.. booking.Chores.Select(one => $"{one}")];
            var published = new IridiumEvent($"{form}", data) { Id = booking.Id, Subject = $"{form}" };
            await PerformAsync($"publishes {booking.Id} {form}: {string.Join(", ", data)}", node =>
                ClientOf(node).PublishAsync(published)
            );
        }
        foreach (Booking one in _bookings)
        {
            one.MayBeCancelled |= _bookings.Exists(other =>
                other.Chores.Contains(Chore.End) && (one.Form == Form.Plain ? other == one : other.Form == one.Form)
            );
        }
    }

    private async Task RemoveCausesAsync()
    {
        World.Host.Billing.Repaired.UnionWith(_bookings.Select(one => one.Id));
        if (!_isCorrected && _chores.Contains(Chore.Unsent))
            await DeployAsync(Billing.Address);
        _isCorrected = true;
    }

    /// <summary>Several people deal with the same failures at about the same time.</summary>
    private async Task RepairAsync()
    {
        if (ReadRuns(RunStatus.Failed) is not [_, ..] failures)
            return;
        if (Random.Chance(0.8))
            await RemoveCausesAsync();
        await Task.WhenAll([
            .. failures.SelectMany(run =>
                new[] { MaybeAsync(0.7, RetryAsync, run), MaybeAsync(0.2, DismissAsync, run) }
            ),
            MaybeAsync(0.6, RedeliverAsync, Random.Pick(failures)),
            MaybeAsync(0.2, RedeliverAsync, Random.Pick(failures)),
        ]);

        async Task MaybeAsync(double probability, Func<RunVersion, Task> repair, RunVersion failed)
        {
            await World.DelayAsync(0.001, 0.5);
            if (Random.Chance(probability))
                await repair(failed);
        }
    }

    /// <remarks>A request that was refused after a recovery may have been sent before it.</remarks>
    private async Task RetryAsync(RunVersion failed)
    {
        Exception? refusal = await TryAsync($"retries {failed}", node => HandleOf(node, failed.Program).RetryAsync());
        if (
            refusal is RetryRejectedException { Reason: RetryRejection.ArgumentsChanged }
            && !World.Runs.WasRecoveredInFailedRun(new ProgramId(Name, failed.Program))
        )
            World.Log.Fail(Name, $"A request that was never sent can change, but: {refusal.Message}");
    }

    private Task DismissAsync(RunVersion failed) =>
        TryAsync($"dismisses {failed}", node => HandleOf(node, failed.Program).DismissFailuresAsync());

    private Task RedeliverAsync(RunVersion failed) => TryAsync($"redelivers {DeploymentOf(failed)}", async node =>
        {
            var options = new RedeliveryOptions { Since = DateTimeOffset.UnixEpoch, Again = true };
            JobDescription job = await DeploymentOn(node, DeploymentOf(failed)).StartRedeliveryAsync(options);
            await ClientOf(node).Jobs.WaitAsync(job.Id);
        });

    private async Task DisableAsync()
    {
        await SetStateAsync(Books, DeploymentState.Disabled);
        await PublishAsync();
        await World.DelayAsync(0.5, 8);
        await SetStateAsync(Books, DeploymentState.Active);
        foreach (Booking one in _bookings)
            one.MayBeCancelled |= one.Chores.Any(chore =>
                chore is Chore.Call or Chore.Send or Chore.FailingSend or Chore.TimerToOther
            );
    }

    /// <summary>The tenant stores twice its limit. Its handlers that have started must end all the same.</summary>
    private async Task LimitAsync()
    {
        await PublishAsync();
        TenantDescription? tenant = await Clients.RetryAsync(Name, "the usage", node => node.Tenants.GetAsync(Name));
        var limits = new TenantLimits { MaxStoredBytes = tenant!.Usage.StoredBytes / 2, MaxHistoryBytes = 1L << 30 };
        await PerformAsync($"may store {limits.MaxStoredBytes} bytes", node =>
            node.Tenants.SetLimitsAsync(Name, limits)
        );
        if (Random.Chance(0.3))
            await new RunChecks(World, Clients).CheckReasonsAsync(Name);
        await World.UntilAsync($"the started handlers of '{Name}' have ended above its quota", () =>
            World.Store.MayHaveLost(TimeSpan.Zero)
            || ReadRuns(RunStatus.Running, RunStatus.Waiting).All(run => run.Handler is null)
        );
        await PerformAsync("loses the quota", node => node.Tenants.SetLimitsAsync(Name, new TenantLimits()));
    }

    /// <summary>Returns a subject's instance to one of its latest entries, whatever was in progress then.</summary>
    private async Task RestoreAsync()
    {
        Form form = Random.Pick(Form.PerSubject, Form.Serial);
        string program = $"{Name}/{form}";
        long entry =
            World.Store.Read(
                "SELECT MAX(sequence) FROM iridium_journal "
                    + "WHERE instance = (SELECT instance FROM iridium_program WHERE name = $1)",
                program
            ) - Random.Next(8);
        if (entry < 1)
            return;
        // A handler that sleeps at that entry has then ended, and must not come back.
        if (Random.Chance(0.3))
            await World.DelayAsync(7, 9);
        await TryAsync($"restores {program} to entry {entry}", node =>
            HandleOf(node, program).RestoreAsync(RestorePoint.AtEntry(entry))
        );
        foreach (Booking one in _bookings.Where(one => one.Form == form))
            one.IsRestored = one.MayBeCancelled = true;
    }

    private Task SetStateAsync(string deployment, DeploymentState state) =>
        PerformAsync($"makes {deployment} {state}", node => DeploymentOn(node, deployment).SetStateAsync(state));

    private ProgramHandle HandleOf(SimulatedNode node, string program) =>
        Clients.HandleOf(node, new ProgramId(Name, program));

    /// <summary>Makes one attempt, which may be refused.</summary>
    private async Task<Exception?> TryAsync(string what, Func<SimulatedNode, Task> operation)
    {
        Exception? failure = await AttemptAsync(await PickNodeAsync(), what, operation);
        return failure is null or IridiumException or OperationCanceledException ? failure : throw failure;
    }
}
