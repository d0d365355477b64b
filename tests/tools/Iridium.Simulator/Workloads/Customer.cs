using Iridium.Actors.Client;
using Iridium.Simulator.Model;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>Makes random operations on one deployment, one at a time, and gives each to the model too.</summary>
/// <remarks>
/// Publications, deploys, pauses, discards and erasures race with the delivery of events. An operation that depends on
/// how a run has ended waits for that, as an operator would.
/// </remarks>
internal sealed class Customer(Simulation world, Clients clients, string name) : Operator(world, clients, name)
{
    /// <summary>The model's states multiply with each waiting handler and each timer.</summary>
    private const int MaxUndecided = 5;

    private const string OfTenant = "tenant = (SELECT id FROM iridium_tenant WHERE name = $1)";

    private readonly List<Release> _releases = [];
    private Ticket[] _tickets = [];
    private Act[] _acts = [];
    private bool _mayBeRejected;

    /// <summary>For what all states of all subjects have in common, such as the versions.</summary>
    private Subject Shared => _tickets[0].State;

    private DeployOptions Options => new() { SkipPlan = true, ExpireAfter = Shared.Timing.Expiry };

    public async Task SetUpAsync()
    {
        bool hasClocks = !World.Settings.Faults.Any(fault => fault is Fault.ClockJump or Fault.StoreClockJump);
        var timeout = TimeSpan.FromSeconds(CustomerScript.TimeoutSeconds);
        var timing = new Timing(
            timeout,
            Random.Chance(0.25) ? timeout : null,
            TimeSpan.FromSeconds(hasClocks ? 2 : 7200)
        );
        Release first = CustomerScript.First(Random);
        _releases.Add(first);
        _acts = [Act.Nothing, .. Enum.GetValues<Act>().Where(_ => Random.Chance(0.7))];
        _mayBeRejected = Random.Chance(0.3);
        _tickets =
        [
            .. from number in Enumerable.Range(Random.Next(9), Random.Pick(1, 1, 2))
            let id = ProgramId.Create(Name, Name, $"t{number}")
            select new Ticket(World, id, $"t{number}", new(timing, first)),
        ];
        await PerformAsync($"deploys {first}, expiry {timing.Expiry}", node =>
            ClientOf(node).DeployAsync(Name, CustomerScript.SourceOf(first), Options)
        );
    }

    public Task RunAsync() =>
        GuardAsync(async () =>
        {
            Func<Ticket, Task>[] all =
            [
                DeployAsync,
                DeployAsync,
                DeployAsync,
                RepeatAsync,
                SuspendAsync,
                PauseAsync,
                AnswerInTimeAsync,
                DisableAsync,
                LimitAsync,
                DiscardAsync,
                EraseAsync,
                RestoreAsync,
                RedeliverAsync,
                RemedyAsync,
                RemedyAsync,
            ];
            // A customer that does only some things does them often enough to combine them.
            Func<Ticket, Task>[] habits = [_ => SettleAsync(), .. all.Where(_ => Random.Chance(0.6))];
            for (TimeSpan end = Now + World.Settings.Duration + TimeSpan.FromSeconds(20); Now < end; )
            {
                Func<Ticket, Task> operation = Random.Chance(0.5) ? PublishAsync : Random.Pick(habits);
                await operation(Random.Pick(_tickets));
                if (_tickets.Any(ticket => ticket.Model.States.Count > Expectation.MaxStates))
                    await SettleAsync();
                await World.DelayAsync(0.002, 2);
            }
        });

    /// <summary>Dismisses failures until no event waits. All instances that can end must then do so.</summary>
    public Task FinishAsync() =>
        GuardAsync(async () =>
        {
            foreach (Ticket ticket in _tickets)
            {
                await ticket.SettleAsync(awaitsTimers: true);
                while (ticket.State.Failures.FirstOrDefault() is { } failed)
                {
                    Repair(ticket);
                    await DismissAsync(ticket, failed);
                    await ticket.SettleAsync(awaitsTimers: true);
                }
            }
            const string Alive =
                $"SELECT COUNT(*) FROM iridium_program WHERE {OfTenant} "
                + "AND ended_at IS NULL AND calls > 0 AND name LIKE $2";
            string ending = Shared.Timing.Expiry is null ? "%/iridium.event-%" : "%";
            if (!World.HasClockJumped)
                await World.UntilAsync($"the instances of '{Name}' have ended", () =>
                    World.Store.Read(Alive, Name, ending) == 0
                );
            await SettleAsync();
        });

    private async Task SettleAsync(bool awaitsTimers = false)
    {
        foreach (Ticket ticket in _tickets)
            await ticket.SettleAsync(awaitsTimers);
    }

    private static int CountUndecided(Subject state) =>
        state.Waiting.Sum(one => state[one.Event].Purposes.Length) + state.Runs.Count(run => run.Timer is not null);

    private Task PublishAsync(Ticket ticket) => PublishAsync(ticket, Random.Pick(_acts));

    private async Task PublishAsync(Ticket ticket, Act act)
    {
        ticket.CheckEffects();
        if (!ticket.IsSurely(state => CountUndecided(state) < MaxUndecided))
            return;
        string id = World.Items.Next();
        await PublishAsync(ticket, new Event(id, Random.Pick("a", "a", "ab"), act));
    }

    private Task RepeatAsync(Ticket ticket) =>
        ticket.State.Log.Concat(ticket.Erased).ToArray() is [_, ..] known
            ? PublishAsync(ticket, Random.Pick(known))
            : Task.CompletedTask;

    private async Task PublishAsync(Ticket ticket, Event logged)
    {
        var published = new IridiumEvent(CustomerScript.TypeOf(logged), $"{logged.Act}")
        {
            Id = logged.Id,
            Source = "/desk",
            Subject = ticket.Name,
        };
        bool isErased = ticket.Erased.Contains(logged);
        bool isKnown = isErased || ticket.State.Log.Contains(logged);
        EventReceipt receipt = null!;
        (Window at, int attempts) = await PerformAsync(
            $"publishes {logged.Id} {logged.Act} {published.Type} to {ticket.Name}",
            async node => receipt = await ClientOf(node).PublishAsync(published)
        );
        ticket.Model.Apply(state => isErased ? state : state.Publish(logged, at), Now);
        ticket.CheckEffects();
        bool isRight =
            receipt.Deployments.Contains(Name) == (!isErased && ticket.State[logged.Id].IsAddressed)
            && (receipt.IsDuplicate == isKnown || (attempts > 1 && !isKnown));
        World.Log.Check(isRight, Name, $"The receipt of {logged.Id} is wrong.");
    }

    /// <summary>Deploys a change, or rolls back.</summary>
    private async Task DeployAsync(Ticket ticket)
    {
        Release latest = Shared.Deployed;
        bool rollsBack = _releases.Count > 1 && Random.Chance(0.35);
        Release next = rollsBack
            ? _releases[^2] with
            {
                Version = latest.Version + 1,
            }
            : CustomerScript.Next(latest, Random, isRejected: _mayBeRejected && Random.Chance(0.4));
        // A second rollback would undo the first, whereas the same source can be deployed twice.
        await PerformAsync($"{(rollsBack ? "rolls back to" : "deploys")} {next}", node =>
            rollsBack
            && World.Store.Read($"SELECT MAX(version) FROM iridium_deployment WHERE {OfTenant}", Name) < next.Version
                ? DeploymentOn(node).RollbackAsync(Options)
                : ClientOf(node).DeployAsync(Name, CustomerScript.SourceOf(next), Options)
        );
        _releases.Add(next);
        ApplyToAll(state => state.Deploy(next));
    }

    /// <summary>Events pile up during a pause, which often outlasts the timers that they have preceded.</summary>
    private async Task SuspendAsync(Ticket ticket)
    {
        await PerformAsync("suspends the tenant", node => node.Tenants.SuspendAsync(Name));
        ApplyToAll(state => state with { IsPaused = true });
        await MeanwhileAsync(ticket, PublishAsync);
        await PerformAsync("resumes the tenant", node => node.Tenants.UnsuspendAsync(Name));
        ApplyToAll(state => state with { IsPaused = false });
    }

    private async Task PauseAsync(Ticket ticket)
    {
        await SetStateAsync(DeploymentState.Paused, state => state with { IsPaused = true });
        await MeanwhileAsync(ticket, PublishAsync, PublishAsync, PublishAsync, DeployAsync, DeployAsync);
        await SetStateAsync(DeploymentState.Active, state => state with { IsPaused = false });
    }

    /// <summary>An event precedes a timer, and a pause outlasts both. Chance alone rarely arranges that.</summary>
    private async Task AnswerInTimeAsync(Ticket ticket)
    {
        await PublishAsync(ticket, Random.Pick(Act.Chase, Act.Remind));
        await World.DelayAsync(0.2, 1);
        await SetStateAsync(DeploymentState.Paused, state => state with { IsPaused = true });
        if (Random.Chance(0.5))
            await PublishAsync(ticket);
        await PublishAsync(ticket, Random.Pick(Act.Pay, Act.End));
        await World.DelayAsync(CustomerScript.TimeoutSeconds, CustomerScript.TimeoutSeconds + 2);
        await SetStateAsync(DeploymentState.Active, state => state with { IsPaused = false });
    }

    /// <summary>The model has no handler that is cancelled halfway to its first wait, so none may be running.</summary>
    private async Task DisableAsync(Ticket ticket)
    {
        await SettleAsync(awaitsTimers: World.Settings.Faults.Length > 0 && !World.FaultsOver.IsCompleted);
        TimeSpan soon = Now + TimeSpan.FromSeconds(2);
        if (!_tickets.All(one => one.IsSurely(state => !state.Runs.Any(run => run.Timer?.Earliest < soon))))
            await SettleAsync(awaitsTimers: true);
        await SetStateAsync(DeploymentState.Disabled, state => state.Disable());
        await MeanwhileAsync(ticket, PublishAsync, PublishAsync, DeployAsync);
        await SetStateAsync(DeploymentState.Active, state => state with { IsDisabled = false });
    }

    private async Task SetStateAsync(DeploymentState wanted, Func<Subject, Subject> change)
    {
        await PerformAsync($"makes it {wanted}", node => DeploymentOn(node).SetStateAsync(wanted));
        ApplyToAll(change);
    }

    /// <summary>A quota delays events or refuses their publication. The model does not hear of it.</summary>
    private async Task LimitAsync(Ticket ticket)
    {
        var limits = new TenantLimits { MaxStoredBytes = 1000, MaxHistoryBytes = 1L << 30 };
        await PerformAsync("gets a quota", node => node.Tenants.SetLimitsAsync(Name, limits));
        await Task.WhenAll(MeanwhileAsync(ticket, PublishAsync, PublishAsync, DeployAsync), LiftAsync());

        async Task LiftAsync()
        {
            await World.DelayAsync(1, 8);
            await PerformAsync("loses the quota", node => node.Tenants.SetLimitsAsync(Name, new TenantLimits()));
        }
    }

    private async Task MeanwhileAsync(Ticket ticket, params Func<Ticket, Task>[] operations)
    {
        int count = Random.Next(1, 6);
        int beforeWait = Random.Next(2 * count);
        for (int index = 0; index < count; index++)
        {
            await Random.Pick(operations)(ticket);
            await (index == beforeWait ? World.DelayAsync(7, 12) : World.DelayAsync(0.01, 1));
        }
        ticket.CheckEffects();
    }

    private async Task DiscardAsync(Ticket ticket)
    {
        var query = new EventQuery { Deployment = Name, Subject = ticket.Name };
        await PerformAsync($"discards {ticket.Name}", node => ClientOf(node).DiscardEventsAsync(query));
        ticket.Model.Apply(state => state.Discard(), Now);
    }

    private async Task EraseAsync(Ticket ticket)
    {
        ticket.CheckEffects();
        await PerformAsync($"erases {ticket.Name}", node => ClientOf(node).EraseSubjectAsync(ticket.Name));
        ticket.CheckEffects();
        ticket.Erased.AddRange(ticket.State.Log);
        ticket.Forbidden.AddRange(
            from run in ticket.State.Runs
            where run.Timer?.Earliest > Now
            select $"{run.Event} {run.Handler} reminds"
        );
        ticket.Model.Apply(state => state.Erase(), Now);
    }

    /// <summary>The first time, it only notes the point to which it returns.</summary>
    private async Task RestoreAsync(Ticket ticket)
    {
        await ticket.SettleAsync(awaitsTimers: true);
        if (!ticket.IsSurely(state => state is { IsHeld: false, Timing.Expiry: null } && CountUndecided(state) == 0))
            return;
        if (ticket.State.Saved is not null)
        {
            await PerformAsync($"restores {ticket.Name}", node =>
                Clients.HandleOf(node, ticket.Instance).RestoreAsync(RestorePoint.AtEntry(ticket.SavedEntry))
            );
            ticket.Model.Apply(state => state.Restore(), Now);
        }
        else if (ticket.IsSurely(state => state.Instance is { Resumable: null }))
        {
            ticket.SavedEntry = World.Store.Read(
                "SELECT MAX(sequence) FROM iridium_journal "
                    + "WHERE instance = (SELECT instance FROM iridium_program WHERE name = $1)",
                ticket.Instance.Name
            );
            World.Log.Write("customer", $"notes entry {ticket.SavedEntry} of {ticket.Name}", Name);
            ticket.Model.Apply(state => state with { Saved = state.Instance }, Now);
        }
    }

    private async Task RedeliverAsync(Ticket ticket)
    {
        await ticket.SettleAsync(awaitsTimers: true);
        bool again = Random.Chance(0.6) && ticket.IsSurely(state => state.Stopped.All(run => IsClear(state, run)));
        if (!ticket.IsSurely(state => CountUndecided(state.Redeliver(again, default)) <= MaxUndecided + 2))
            return;
        if (again)
            Repair(ticket);
        var options = new RedeliveryOptions { Subject = ticket.Name, Again = again };
        (Window at, int attempts) = await PerformAsync(
            $"redelivers {ticket.Name}{(again ? " again" : "")}",
            async node =>
            {
                JobDescription job = await DeploymentOn(node).StartRedeliveryAsync(options);
                job = await ClientOf(node).Jobs.WaitAsync(job.Id);
                if (job.Failed > 0)
                    throw new IridiumTimeoutException("The job has left a failed run.");
            }
        );
        await World.UntilAsync($"the jobs of '{Name}' have ended", () =>
            World.Store.Read("SELECT COUNT(*) FROM iridium_job WHERE tenant = $1 AND status = 'running'", Name) == 0
        );
        ticket.Model.Apply(state => state.Redeliver(again, at with { Latest = Now }), Now, attempts);
    }

    /// <summary>Returns whether it is beyond doubt which handler takes the place of a run's.</summary>
    private static bool IsClear(Subject state, Run run) =>
        state[run.Event] is { Purposes.Length: 1 } or { Changes: 0, IsAmbiguous: false }
        && state.SuccessorOf(run) is not null;

    /// <summary>Retries a failed run, or dismisses it.</summary>
    private async Task RemedyAsync(Ticket ticket)
    {
        if (ticket.IsSurely(state => !state.Failures.Any()))
            return;
        await ticket.SettleAsync(awaitsTimers: true);
        if (ticket.State.Failures.ToArray() is not [_, ..] failures)
            return;
        Run failed = Random.Pick(failures);
        // A retry would replay the response that has led to a stray cancellation.
        if (ticket.State[failed.Event].Act == Act.Fetch && ticket.IsSurely(MayResume) && Random.Chance(0.6))
        {
            Repair(ticket);
            await CloseAsync(ticket, failed, "retries", program => program.RetryAsync());
            ticket.Model.Apply(state => state.Retry(failed), Now);
        }
        else
        {
            await DismissAsync(ticket, failed);
        }

        // A retry upgrades the program, and the new code must make the same first report.
        bool MayResume(Subject state) =>
            new[] { state.Deployed, state.Ready.Release }.All(one =>
                !one.IsRejected && one.Handlers.Contains(failed.Handler)
            )
            && (
                !failed.IsOfInstance
                || (state.Instance?.Resumable == failed && (state.IsHeld || CountUndecided(state) == 0))
            );
    }

    private void Repair(Ticket ticket)
    {
        World.Host.Billing.Repaired.UnionWith(ticket.State.Log.Select(one => one.Id));
        ticket.Model.Apply(state => state.Repair(), Now);
    }

    private async Task DismissAsync(Ticket ticket, Run failed)
    {
        await CloseAsync(ticket, failed, "dismisses", program => program.DismissFailuresAsync());
        ticket.Model.Apply(state => state.Dismiss(failed), Now);
    }

    /// <summary>It looks before each attempt, because one too many would close the next failure.</summary>
    private Task CloseAsync(Ticket ticket, Run failed, string what, Func<ProgramHandle, Task> remedy) =>
        PerformAsync($"{what} {failed.Event} {failed.Handler}", node =>
            ticket
                .ReadRuns()
                .Find(run =>
                    (run.Event, run.Handler, run.Status) == (failed.Event, failed.Handler.Name, RunStatus.Failed)
                )
                is { } open
                ? remedy(Clients.HandleOf(node, new ProgramId(Name, open.Program)))
                : Task.CompletedTask
        );

    private void ApplyToAll(Func<Subject, Subject> operation)
    {
        foreach (Ticket ticket in _tickets)
        {
            ticket.Model.Apply(operation, Now);
            ticket.CheckEffects();
        }
    }
}
