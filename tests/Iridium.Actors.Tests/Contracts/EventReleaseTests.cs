using System.Text.Json;
using System.Threading.Channels;
using Iridium.Actors.Features.Contracts;
using Iridium.Actors.Features.Deployments;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Contracts;

/// <summary>An application changes an event while scripts subscribe to it, and while its log has older ones.</summary>
public sealed class EventReleaseTests : IAsyncLifetime
{
    private const string Old = """
        from host import note
        from iridium import on
        @on("issued")
        def chase(event):
            note(f"{event.data['email']} {event.data.amount!r} {event.data.state == 'Open'}")
        """;

    private static readonly string New = Old.Replace("email", "contact")
        .Replace("'Open'}", "'Unpaid'} {event.data.fee!r}");

    private readonly TestStore _store = new();
    private readonly Channel<string> _notes = Channel.CreateUnbounded<string>();
    private TestNode? _node;
    private string _echoName = "echo";

    private enum State
    {
        Open,
        Paid,
    }

    private enum RenamedState
    {
        [FormerName("Open")]
        Unpaid,
        Paid,
        Void,
    }

    private enum BrokenState
    {
        Unpaid,
        Paid,
    }

    private sealed record First(string Email, decimal Amount, State State);

    private sealed record Renamed(
        [FormerName("Email")] string Contact,
        decimal Amount,
        RenamedState State,
        int Added,
        decimal Fee = 1.5m
    );

    private sealed record Moved([FormerName("Email")] string Contact, decimal Amount, State State);

    private sealed record Cents(string Email, long Amount, State State);

    private sealed record Optional(string Email, decimal? Amount, State State);

    private sealed record Broken(string Email, decimal Amount, BrokenState State);

    private IridiumClient Client => _node!.Client;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _node!.DisposeAsync();
        _store.Dispose();
    }

    [Fact]
    public async Task Each_version_gets_the_events_of_all_compatible_releases_by_its_own_names()
    {
        await ReleaseAsync<First>(declared: "other");
        await PublishAsync(new First("undeclared", 1.10m, State.Open));
        await ReleaseAsync<First>();
        await _node!.DeployAsync("old", Old);
        Assert.Equal("a Decimal('2') True", await HandleAsync(new First("a", 2, State.Open)));
        Assert.Empty(await CheckAsync<Renamed>());

        await ReleaseAsync<Renamed>();
        Assert.Equal("b Decimal('3') True", await HandleAsync(new Renamed("b", 3, RenamedState.Unpaid, 0, 9)));
        Assert.Equal("c Decimal('4') False", await HandleAsync(new Renamed("c", 4, RenamedState.Void, 0)));
        var ofOutbox = JsonElement.Parse("""{"email": "d", "amount": 5, "state": "Open"}""");
        Assert.Equal("d Decimal('5') True", await HandleAsync(ofOutbox));
        var rejected = await Assert.ThrowsAsync<DeploymentRejectedException>(() =>
            _node.DeployAsync("old", $"{Old} #")
        );
        Assert.Contains("old.py:5  Adapt this line to the change of the name 'Open' to 'Unpaid'", rejected.Message);
        Assert.Contains("'email' to 'contact' in event issued", rejected.Message);

        await DeployAsync("new", New);
        await Client.GetDeploymentHandle("new").StartRedeliveryAsync(new() { Since = DateTimeOffset.UnixEpoch });
        string[] redelivered = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => NextAsync()));
        Assert.Equal(
            [
                "a Decimal('2') True Decimal('1.5')",
                "b Decimal('3') True Decimal('9')",
                "c Decimal('4') False Decimal('1.5')",
                "d Decimal('5') True Decimal('1.5')",
                "undeclared Decimal('1.10') True Decimal('1.5')",
            ],
            redelivered.Order()
        );
    }

    [Fact]
    public async Task The_events_that_an_instance_has_handled_do_not_reject_a_version_for_their_new_shape()
    {
        string source = Old.Replace("\"issued\"", "\"issued\", per=\"subject\"");
        await ReleaseAsync<First>();
        await DeployAsync("old", source);
        await HandleAsync(new First("a", 50, State.Open));
        await ReleaseAsync<Cents>();

        await Client.DeployAsync("old", new(source.Replace("amount!r", "amount // 100"), "old.py"));

        Assert.Equal("b 50 True", await HandleAsync(new Cents("b", 5000, State.Open)));
    }

    [Fact]
    public async Task Cents_are_not_taken_for_euros_by_a_run_a_retry_or_a_deploy()
    {
        await ReleaseAsync<First>();
        await DeployAsync("old", Old);
        Assert.Equal(
            "event issued: the change of the field Cents.amount from Decimal to int breaks 1 deployment, with 0 "
                + "instances. Keep this event as it was, and publish an incompatible change as a new event type",
            Assert.Single(await CheckAsync<Cents>()).Message
        );
        Assert.Contains("the missing declaration", Assert.Single(await CheckAsync<Cents>("issued.v2")).Message);

        await ReleaseAsync<Cents>();
        ProgramHandle failed = await FailAsync(
            new Cents("a", 5000, State.Open),
            "data.amount must be Decimal, not int"
        );
        await TestNode.Until(failed, one => one is { Failures: 1, OpenFailures: 1 });
        var rejected = await Assert.ThrowsAsync<DeploymentRejectedException>(() => DeployAsync("old", Old));
        Assert.Contains("from Decimal to int", rejected.Message);

        await _node!.DeployAsync("old", Old.Replace("amount!r", "amount // 100"));
        await failed.RetryAsync();
        Assert.Equal("a 50 True", await NextAsync());
    }

    [Fact]
    public async Task A_member_that_is_renamed_without_its_former_name_fails_the_run()
    {
        await ReleaseAsync<First>();
        await DeployAsync("old", Old);
        Assert.Contains("to Literal['Unpaid', 'Paid']", Assert.Single(await CheckAsync<Broken>()).Message);

        await ReleaseAsync<Broken>();

        await FailAsync(new Broken("a", 1, BrokenState.Unpaid), "must be Literal['Open', 'Paid'], not 'Unpaid'");
        Assert.Equal("b Decimal('1') False", await HandleAsync(new Broken("b", 1, BrokenState.Paid)));
    }

    [Fact]
    public async Task A_number_does_not_become_none()
    {
        await ReleaseAsync<First>();
        await DeployAsync("old", Old);

        Assert.Contains("to Decimal | None", Assert.Single(await CheckAsync<Optional>()).Message);
        await FailAsync(new Optional("a", null, State.Open), "data.amount must be Decimal, not None");
    }

    [Fact]
    public async Task A_function_takes_and_returns_the_former_name_of_a_member()
    {
        await ReleaseAsync<First>(echo: (State[] states) => states);
        await DeployAsync("old", "from host import echo\ndef run(): return echo(['Open', 'Paid'])");

        await ReleaseAsync<First>(echo: (RenamedState[] states) => states);

        Assert.Equal(["Open", "Paid"], await Client.GetProgram("old").Call<string[]>("run"));
    }

    [Fact]
    public async Task Events_are_checked_without_the_grant_of_host()
    {
        await ReleaseAsync<Moved>();
        await _node!.Tenants.SetGrantsAsync(Client.Tenant, new Grants { HostModules = ["kv"] });
        const string Script = "from iridium import on\n@on('issued')\ndef see(event): print(event.data.email)";

        await Assert.ThrowsAsync<InvalidScriptException>(() => DeployAsync("a", Script.Replace("email", "amuont")));
        Assert.Empty((await DeployAsync("b", Script)).Warnings);
        Assert.Single((await DeployAsync("c", Script.Replace("issued", "isued"))).Warnings);
    }

    [Fact]
    public async Task A_former_name_is_no_key_and_stays_an_attribute_when_fields_are_added()
    {
        await ReleaseAsync<Moved>();
        string script =
            Handler("note(event.data.email)")
            + "\n    if not event.id: print(event.data['email'], event.data.get('email'))";
        Deployment deployed = await DeployAsync("old", script);

        await ReleaseAsync<Renamed>();

        Assert.Equal(2, deployed.Warnings.Count(warning => warning.Hint == "it is now named 'contact'"));
        Assert.Equal("b", await HandleAsync(new Renamed("b", 3, RenamedState.Paid, 0)));
    }

    [Fact]
    public async Task An_outdated_event_does_not_stop_the_repair_and_a_rollback_to_its_form_is_rejected()
    {
        const string Script = """
            from iridium import on
            due = {}
            @on("issued", per="subject")
            def issue(event): due["total"] = event.data.amount
            @on("paid", per="subject")
            def pay(event): print(due["total"])
            """;
        await ReleaseAsync<First>();
        await Client.PublishAsync(new IridiumEvent("issued", new First("a", 2, State.Open)) { Subject = "a" });
        await Client.PublishAsync(new IridiumEvent("paid", 0) { Subject = "a" });
        await DeployAsync("old", Script);
        await ReleaseAsync<Cents>();

        Deployment repaired = await Client.DeployAsync(
            "old",
            new ProgramSource(Script.Replace(".amount", ".amount / 100"), "old.py")
        );
        DeploymentHandle handle = Client.GetDeploymentHandle("old");
        var rejected = await Assert.ThrowsAsync<DeploymentRejectedException>(() => handle.RollbackAsync());

        Assert.Equal(1, repaired.Plan!.Backtest!.Draft.Inconclusive);
        Assert.Contains("from Decimal to int", rejected.Message);
        Assert.Equal(3, (await handle.RollbackAsync(new() { AllowFailures = true })).Version);
    }

    [Fact]
    public async Task A_backtest_repeats_the_answer_of_an_earlier_release_only_if_it_fits_the_draft()
    {
        await ReleaseAsync<First>(echo: () => new First("a", 2, State.Open));
        await DeployAsync("old", Handler("note(echo().email)"));
        await HandleAsync(new First("a", 2, State.Open));

        await ReleaseAsync<First>(echo: () => new Renamed("today", 3, RenamedState.Paid, 0));
        Backtest renamed = await BacktestAsync("note(echo()['contact'])");
        Backtest added = await BacktestAsync("print(echo().added)");
        await ReleaseAsync<First>(echo: () => new Cents("today", 300, State.Open));
        Backtest cents = await BacktestAsync("print(echo().amount)");

        Assert.Equal((0, 0, 0), (renamed.Draft.Failed, renamed.Draft.Inconclusive, renamed.ChangedSubjects.Length));
        Assert.Equal((0, 1), (added.Draft.Failed, added.Draft.Inconclusive));
        Assert.Equal((0, 1), (cents.Draft.Failed, cents.Draft.Inconclusive));
    }

    [Fact]
    public async Task A_backtest_recognizes_a_request_after_renames_and_a_new_optional_parameter()
    {
        await ReleaseAsync<First>(echo: (string text) => text);
        await DeployAsync("old", Handler("note(echo('a'))"));
        await HandleAsync(new First("a", 2, State.Open));
        _echoName = "repeat";
        await ReleaseAsync<First>(
            echo: [FormerName("echo")]
            ([FormerName("text")] string words, int times = 1) => words
        );

        Backtest backtest = await BacktestAsync("note(repeat('a'))");

        Assert.Equal((0, 0), (backtest.Draft.Inconclusive, backtest.ChangedSubjects.Length));
        Assert.Equal(1, backtest.Current!.Effects["host.repeat"]);
    }

    private string Handler(string line) =>
        $"from host import {_echoName}, note\nfrom iridium import on\n@on('issued')\ndef see(event):\n    {line}";

    private async Task<Backtest> BacktestAsync(string line) =>
        (await Client.GetDeploymentHandle("old").PlanAsync(new ProgramSource(Handler(line), "old.py"))).Backtest!;

    private void Register<T>(IIridiumBuilder iridium, string declared, Delegate? echo = null) =>
        iridium
            .AddEvent<T>(declared)
            .AddHostFunctions(host =>
                host.Add("note", (string text) => _notes.Writer.TryWrite(text)).Add(_echoName, echo ?? (() => 0))
            );

    private async Task ReleaseAsync<T>(string declared = "issued", Delegate? echo = null)
    {
        if (_node is not null)
        {
            // A run that the stop interrupts would write its note twice.
            await TestNode.Until(async () =>
                await Client.ListRunsAsync(new()).AllAsync(run => run.Status == RunStatus.Succeeded)
            );
            await _node.DisposeAsync();
        }
        _node = await TestNode.StartAsync(_store.Location, build: iridium => Register<T>(iridium, declared, echo));
    }

    private async Task<IReadOnlyList<BreakingChange>> CheckAsync<T>(string declared = "issued")
    {
        string contract = await StallTests.WriteContractAsync(iridium => Register<T>(iridium, declared));
        return (await _node!.Cluster.CheckHostContractAsync(contract)).Changes;
    }

    private Task<Deployment> DeployAsync(string name, string source) =>
        Client.DeployAsync(name, new ProgramSource(source, $"{name}.py"), new DeployOptions { SkipPlan = true });

    private Task<EventReceipt> PublishAsync(object data) => Client.PublishAsync(new IridiumEvent("issued", data));

    private Task<string> NextAsync() => _notes.Reader.ReadAsync().AsTask().WaitAsync(TestNode.Patience);

    private async Task<string> HandleAsync(object data)
    {
        await PublishAsync(data);
        return await NextAsync();
    }

    private async Task<ProgramHandle> FailAsync(object data, string difference)
    {
        await PublishAsync(data);
        await TestNode.Until(async () => await Client.ListRunsAsync(new() { Status = RunStatus.Failed }).AnyAsync());
        RunDescription run = await Client.ListRunsAsync(new() { Status = RunStatus.Failed }).SingleAsync();
        Assert.Contains(difference, run.Reason);
        return Client.GetProgram("old", run.Program.Split('/')[1]);
    }
}
