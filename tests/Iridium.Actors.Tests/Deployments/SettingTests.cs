using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Tests.Archives;
using Iridium.Actors.Tests.Events;
using Iridium.Runtime.Debugger;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Deployments;

public sealed class SettingTests : EventTest
{
    private const string Imports = """
        from datetime import time, timedelta
        from decimal import Decimal
        from typing import Literal
        from zoneinfo import ZoneInfo
        from iridium import Url, setting

        """;

    private const string EachType = """
        DAYS: int = setting(7, "Days until the reminder")
        name = setting("Ada")
        rate: float = setting(1)
        is_on = setting(True)
        FEE = setting(Decimal("2.50"))
        TONE: Literal["kind", "firm"] = setting("kind")
        steps: list[Decimal] = setting([])
        def show(): return repr((DAYS, name, rate, is_on, FEE, TONE, steps))
        """;

    private const string Days = """
        DAYS: int = setting(7)
        def show(): return repr(DAYS)
        """;

    private const string Digest = """
        HOUR = setting(9)
        ZONE = setting("UTC")
        MINUTES = setting(30)
        @on(cron=f"0 {HOUR} * * *", tz=ZONE)
        def daily(event): pass
        @on(every=timedelta(minutes=MINUTES))
        def often(event): note("often")
        """;

    private const string Limited = """
        URL: Url = setting("")
        NAME = setting("Ada", required=True)
        TAGS = setting(["a"], required=True)
        DAYS = setting([7], min=1, max=9007199254740992)
        FEE = setting(Decimal("1"), max=Decimal("2.50"))
        AT = setting(time(9), min=time(6), max=time(18, 30))
        ZONE = setting(ZoneInfo("UTC"))
        def show(): return f"{AT!r} {ZONE.key} {FEE}"
        @on(cron=f"{AT.minute} {AT.hour} * * *", tz=ZONE)
        def daily(event): pass
        """;

    private DeploymentHandle App => Client.GetDeploymentHandle("app");

    [Fact]
    public async Task The_settings_of_a_version_are_limited_together()
    {
        string[] names = [.. Enumerable.Range(0, 11).Select(number => $"S{number}")];
        string choices = string.Join(", ", Enumerable.Range(0, 500).Select(number => $"'{number:D20}'"));
        string repeated = string.Concat(names.Select(name => $"{name}: list[Choice] = setting([])\n"));
        await DeployWithAsync(string.Concat(names.Select(name => $"{name} = setting('')\n")));

        var declared = await Assert.ThrowsAsync<Palladium.InvalidScriptException>(() =>
            DeployWithAsync($"Choice = Literal[{choices}]\n{repeated}")
        );
        var chosen = await Assert.ThrowsAsync<DeploymentRejectedException>(() =>
            SetAsync([.. names.Select(name => (name, (object?)new string('x', 9990)))])
        );

        Assert.Contains("100,000 characters", Assert.Single(declared.Errors).Message);
        Assert.Contains("100,000 characters", chosen.Message);
    }

    [Fact]
    public async Task Each_type_reaches_new_and_running_instances()
    {
        Deployment first = await DeployWithAsync(EachType);
        Assert.Equal("(7, 'Ada', 1.0, True, Decimal('2.50'), 'kind', [])", await ShowAsync());
        Assert.Equal(["DAYS", "name", "rate", "is_on", "FEE", "TONE", "steps"], first.Settings.Select(one => one.Name));
        Assert.Equal(("Days until the reminder", "int"), (first.Settings[0].Description, first.Settings[0].Type));
        Assert.Equal(["kind", "firm"], first.Settings[5].Choices.Select(choice => choice.GetString()));

        Deployment second = await SetAsync(
            ("DAYS", -3),
            ("name", "Zoë \"😀\""),
            ("rate", 2),
            ("is_on", false),
            ("FEE", 4.10m),
            ("TONE", "firm"),
            ("steps", new object[] { "0.10", 5 })
        );

        const string Expected =
            "(-3, 'Zoë \"😀\"', 2.0, False, Decimal('4.10'), 'firm', [Decimal('0.10'), Decimal('5')])";
        Assert.Equal((2, true), (second.Version, second.IsNew));
        Assert.Equal(
            ("2.50", "4.10"),
            (second.Settings[4].DefaultValue.GetString(), second.Settings[4].Value.GetString())
        );
        Assert.Equal(Expected, await ShowAsync());
        Assert.Equal(Expected, await ShowAsync("new"));
    }

    [Theory]
    [InlineData("DAY", 3, "There is no setting 'DAY'. The settings are DAYS, name,")]
    [InlineData("DAYS", "3", "The setting 'DAYS' must be a whole number, not \"3\".")]
    [InlineData("DAYS", 1.5, "The setting 'DAYS' must be a whole number, not 1.5.")]
    [InlineData("DAYS", true, "The setting 'DAYS' must be a whole number, not true.")]
    [InlineData("name", 3, "The setting 'name' must be a string, not 3.")]
    [InlineData("rate", double.NaN, "The setting 'rate' must be a string, a finite number")]
    [InlineData("is_on", 1, "The setting 'is_on' must be true or false, not 1.")]
    [InlineData("FEE", "NaN", "The setting 'FEE' must be a decimal number")]
    [InlineData("TONE", "rude", "The setting 'TONE' must be one of \"kind\", \"firm\", not \"rude\".")]
    [InlineData("steps", 1, "The setting 'steps' must be a list in which each item is a decimal number")]
    public async Task A_wrong_name_or_type_is_rejected(string name, object value, string message)
    {
        await DeployWithAsync(EachType);

        var error = await Assert.ThrowsAsync<ArgumentException>(() => SetAsync((name, value)));

        Assert.StartsWith(message, error.Message);
        Assert.Single(await App.ListVersionsAsync());
    }

    [Theory]
    [InlineData("NAME", "  ", "is required.")]
    [InlineData("TAGS", new string[0], "is required.")]
    [InlineData("DAYS", new[] { 3, 0 }, "must be a list in which each item is a whole number from 1 to")]
    [InlineData("DAYS", new[] { 9007199254740993 }, "must be a list in which each item is a whole number from 1 to")]
    [InlineData("FEE", "2.51", "must be a decimal number of at most 2.50, not")]
    [InlineData("FEE", "0,02", "must be a decimal number")]
    [InlineData("AT", "18:31", "must be a time of day from 06:00 to 18:30, not")]
    [InlineData("AT", "08:00:30", "must be a time of day")]
    [InlineData("ZONE", "Berlin", "must be a time zone such as Europe/Berlin, not")]
    [InlineData("URL", "example.com/orders", "must be a web address")]
    [InlineData("URL", "file:///etc/passwd", "must be a web address")]
    [InlineData("URL", "https://ada:password@example.com/", "must be a web address")]
    [InlineData("URL", "https://example.com/a b", "must be a web address")]
    [InlineData("URL", "http://10.1.2.3/", "leads to 10.1.2.3, which scripts may not reach")]
    public async Task A_value_outside_the_limits_of_its_setting_is_rejected(string name, object value, string problem)
    {
        var atFirst = await Assert.ThrowsAsync<ArgumentException>(() => DeployWithAsync(Limited, (name, value)));
        await DeployWithAsync(Limited);
        var later = await Assert.ThrowsAsync<ArgumentException>(() => SetAsync((name, value)));

        Assert.StartsWith($"The setting '{name}' {problem}", atFirst.Message);
        Assert.Equal(atFirst.Message, later.Message);
    }

    [Fact]
    public async Task A_time_and_a_zone_reach_running_code_and_its_schedule()
    {
        await DeployWithAsync(Limited);
        Assert.Equal("datetime.time(9, 0) UTC 1", await ShowAsync());

        Deployment changed = await SetAsync(("AT", new TimeOnly(18, 30)), ("ZONE", "Asia/Tokyo"), ("FEE", 2.5m));

        Assert.Equal("datetime.time(18, 30) Asia/Tokyo 2.5", await ShowAsync());
        Assert.Equal(("30 18 * * *", "Asia/Tokyo"), (changed.Triggers[0].Cron, changed.Triggers[0].TimeZone));
        DeploymentSetting at = changed.Settings.Single(one => one.Type == "time");
        Assert.Equal(("18:30", "06:00", "18:30"), ($"{at.Value}", $"{at.Min}", $"{at.Max}"));
    }

    [Theory]
    [InlineData("int", 3)]
    [InlineData("str", "a")]
    [InlineData("ZoneInfo", "UTC")]
    [InlineData("list[Literal['a', 'b']]", new[] { "b" })]
    public async Task A_required_setting_without_a_default_needs_a_value_and_keeps_it(string type, object value)
    {
        string source = $"X: {type} = setting(required=True)";

        var missing = await Assert.ThrowsAsync<DeploymentRejectedException>(() => DeployWithAsync(source));
        await DeployWithAsync(source, ("X", value));
        Deployment edited = await DeployWithAsync(source + "\n# edited");
        var reset = await Assert.ThrowsAsync<ArgumentException>(() => SetAsync(("X", null)));

        Assert.Equal("The setting 'X' is required.", missing.Reason);
        Assert.Equal(missing.Reason, reset.Message);
        Assert.Equal((2, true), (edited.Version, edited.Settings[0].IsRequired));
    }

    [Fact]
    public async Task A_new_url_needs_the_grants_and_one_that_stays_blocks_no_deploy()
    {
        const string Code = "URLS: list[Url] = setting([])";
        Task GrantAsync(params string[] hosts) =>
            new IridiumTenants(Client.Context).SetGrantsAsync(Client.Tenant, new Grants { HttpHosts = hosts });
        Task<Deployment> ChooseAsync(params string[] urls) => SetAsync(("URLS", urls));
        await GrantAsync("a.example", "b.example");
        await Client.DeployAsync(
            "app",
            Source(Imports + Code, "app.py"),
            new() { Grants = new() { HttpHosts = ["a.example", "c.example"] } }
        );

        var ofDeployment = await Assert.ThrowsAsync<ArgumentException>(() => ChooseAsync("https://b.example"));
        var ofTenant = await Assert.ThrowsAsync<ArgumentException>(() =>
            ChooseAsync("https://a.example", "https://c.example/key")
        );
        var ofDefault = await Assert.ThrowsAsync<DeploymentRejectedException>(() =>
            DeployWithAsync("URL: Url = setting('https://c.example')")
        );
        await Assert.ThrowsAsync<ArgumentException>(() => ChooseAsync("https://\u200d\u00e9-.\ufffd.example"));
        await ChooseAsync("https://a.example/orders");
        await GrantAsync();

        Assert.Contains("this deployment's grants", ofDeployment.Message);
        Assert.Contains("leads to c.example, which scripts may not reach; check the address, or ask", ofTenant.Message);
        Assert.Contains("leads to c.example", ofDefault.Reason);
        Assert.Equal(3, (await DeployWithAsync(Code + "\n# edited")).Version);
    }

    [Fact]
    public async Task A_value_is_bounded()
    {
        await DeployWithAsync(EachType);

        var error = await Assert.ThrowsAsync<ArgumentException>(() => SetAsync(("name", new string('x', 10_000))));

        Assert.Contains("at most 10,000 characters", error.Message);
    }

    [Fact]
    public async Task An_upgrade_replaces_settings_and_the_constants_made_from_them_and_keeps_state()
    {
        await DeployWithAsync(
            """
            days = setting(7)
            tags = setting(["a"])
            HOURS = days * 24
            seen = 0
            def show(limit=days):
                global seen
                seen += 1
                tags.append("mine")
                return repr((days, HOURS, limit, tags, seen))
            """
        );
        await ShowAsync();

        await SetAsync(("days", 2), ("tags", new List<string> { "b" }));
        Assert.Equal("(2, 48, 2, ['b', 'mine'], 2)", await ShowAsync());
        await SetAsync(("days", 3));
        Assert.Equal("(3, 72, 3, ['b', 'mine'], 3)", await ShowAsync());
    }

    [Fact]
    public async Task Later_deploys_keep_chosen_values_and_the_others_follow_their_defaults()
    {
        static string Code(int a, int b) => $"A = setting({a})\nB = setting({b})\ndef show(): return repr((A, B))";
        await DeployWithAsync(Code(1, 2));
        Assert.False((await SetAsync(("A", 1))).IsNew);
        await SetAsync(("A", 5), ("B", 2));
        Assert.False((await SetAsync(("A", 5))).IsNew);
        Assert.False((await DeployWithAsync(Code(1, 2))).IsNew);

        await DeployWithAsync(Code(10, 20));
        Assert.Equal("(5, 20)", await ShowAsync());
        await SetAsync(("A", null));
        Assert.Equal("(10, 20)", await ShowAsync());
        await App.RollbackAsync();
        Assert.Equal("(5, 20)", await ShowAsync());

        await DeployWithAsync("def show(): return ''");
        await DeployWithAsync(Code(1, 2));
        Assert.Equal("(1, 2)", await ShowAsync());
    }

    [Fact]
    public async Task Source_that_a_kept_value_does_not_fit_needs_a_new_value()
    {
        const string Narrow = "DAYS: Literal[7, 14] = setting(7)\ndef show(): return repr(DAYS)";
        await DeployWithAsync(Days, ("DAYS", 3));

        var rejection = await Assert.ThrowsAsync<DeploymentRejectedException>(() => DeployWithAsync(Narrow));

        Assert.StartsWith(
            "The setting 'DAYS' of 'app' is 3, but in the new source it must be one of 7, 14.",
            rejection.Message
        );
        Assert.Contains("--set DAYS=VALUE", rejection.Message);
        await DeployWithAsync(Narrow, ("DAYS", 14));
        Assert.Equal("14", await ShowAsync());
    }

    [Fact]
    public async Task A_schedule_follows_its_settings()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployWithAsync(Digest);

        Deployment changed = await SetAsync(("HOUR", 18), ("ZONE", "Europe/Berlin"), ("MINUTES", 2));
        time.Advance(TimeSpan.FromMinutes(3));

        Assert.Equal(("0 18 * * *", "Europe/Berlin"), (changed.Triggers[0].Cron, changed.Triggers[0].TimeZone));
        Assert.Equal(TimeSpan.FromMinutes(2), changed.Triggers[1].Every);
        await NotesAsync("often");
        Assert.Equal("0 18 * * *", (await DeployWithAsync(Digest + "\n# edited")).Triggers[0].Cron);
    }

    [Theory]
    [InlineData("HOUR", 25, "the hour must be from 0 to 23, and not 25")]
    [InlineData("HOUR", -1, "the hour must be from 0 to 23, and not -1")]
    [InlineData("ZONE", "Mars/Base", "there is no time zone 'Mars/Base'")]
    [InlineData("MINUTES", 0, "every= must be a positive")]
    public async Task A_value_that_makes_a_schedule_invalid_is_rejected(string name, object value, string reason)
    {
        await DeployWithAsync(Digest);
        var wrong = await Assert.ThrowsAsync<ArgumentException>(() => SetAsync((name, value)));
        Assert.StartsWith($"The setting '{name}' makes a schedule invalid: {reason}", wrong.Message);

        await DeployWithAsync(Digest[..Digest.IndexOf('@')], (name, value));
        var kept = await Assert.ThrowsAsync<DeploymentRejectedException>(() => DeployWithAsync(Digest));
        Assert.StartsWith($"The setting '{name}' of 'app' is", kept.Message);
        Assert.Contains(reason, kept.Message);
    }

    [Theory]
    [InlineData("@on('due')")]
    [InlineData("@on('due', per='subject')")]
    public async Task A_wait_keeps_its_deadline_and_what_is_read_afterwards_is_new(string decorator)
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployWithAsync(
            $$"""
            minutes = setting(10)
            text = setting("old")
            {{decorator}}
            async def remind(event):
                await asyncio.sleep(minutes * 60)
                note(f"{event.subject} {text}")
            """
        );
        await PublishAsync("due", subject: "first");
        await RunsAsync(RunStatus.Waiting, 1);

        await SetAsync(("minutes", 1), ("text", "new"));
        await PublishAsync("due", subject: "second");
        await RunsAsync(RunStatus.Waiting, 2);

        time.Advance(TimeSpan.FromMinutes(2));
        await NotesAsync("second new");
        await RunsAsync(RunStatus.Waiting, 1);
        time.Advance(TimeSpan.FromMinutes(9));
        await NotesAsync("first new");
    }

    [Fact]
    public async Task The_backtest_compares_the_values_and_a_value_that_fails_is_rejected()
    {
        await DeployWithAsync(
            """
            LIMIT = setting(2)
            @on("order")
            def check(event):
                if event.data / LIMIT > 1: note("large")
            """
        );
        foreach (int total in new[] { 1, 3, 5 })
            await PublishAsync("order", total, $"order {total}");
        await RunsAsync(RunStatus.Succeeded, 3);

        Backtest backtest = (await SetAsync(("LIMIT", 4))).Plan!.Backtest!;

        Assert.Equal((2, 1), (backtest.Current!.Effects.Values.Sum(), backtest.Draft.Effects.Values.Sum()));
        await Assert.ThrowsAsync<DeploymentRejectedException>(() => SetAsync(("LIMIT", 0)));
    }

    [Fact]
    public async Task The_debugger_replays_a_run_with_its_own_value_and_a_retry_has_the_new_one()
    {
        const string Source = "PARTS = setting(2)\n@on('split')\ndef split(event): print(12 // (PARTS - event.data))";
        await DeployWithAsync(Source, ("PARTS", 3));
        await PublishAsync("split", 1);
        await PublishAsync("split", 3);
        await RunsAsync(RunStatus.Succeeded, 1);
        await RunsAsync(RunStatus.Failed, 1);
        ProgramHandle ended = await FindAsync(RunStatus.Succeeded);
        ProgramHandle failed = await FindAsync(RunStatus.Failed);

        await SetAsync(("PARTS", 7));
        await failed.RetryAsync();

        await RunsAsync(RunStatus.Succeeded, 2);
        Assert.Equal("6\n", await ReplayAsync(ended));
        Assert.Equal("3\n", await ReplayAsync(failed));

        async Task<ProgramHandle> FindAsync(RunStatus status) =>
            Client.GetProgram(
                ProgramId.Parse(
                    Client.Tenant,
                    (await Client.ListRunsAsync(new() { Status = status }).SingleAsync()).Program
                )
            );

        static async Task<string> ReplayAsync(ProgramHandle program)
        {
            HistoryHandle history = await program.OpenHistoryAsync();
            history.GoTo(history.End);
            return history.Output;
        }
    }

    [Fact]
    public async Task A_rollback_brings_back_the_default_that_a_change_has_replaced()
    {
        await DeployWithAsync(Days);
        await SetAsync(("DAYS", 1));

        Assert.Equal(7, (await App.RollbackAsync()).Settings[0].Value.GetInt32());
    }

    [Fact]
    public async Task Versions_that_differ_only_in_values_share_their_image_and_its_base()
    {
        await StartNodeAsync();
        await DeployWithAsync("TABLE = [n * n for n in range(5000)]\n" + Days);
        await SetAsync(("DAYS", 3));

        Assert.Equal("3", await ShowAsync());
        Assert.Equal(1, Database.Scalar("SELECT COUNT(DISTINCT image) FROM iridium_deployment"));
    }

    [Fact]
    public async Task Values_survive_a_restart_and_an_archive()
    {
        await StartNodeAsync();
        await DeployWithAsync(Days, ("DAYS", 3));
        await ShowAsync();
        await RestartWithClockAsync();
        Assert.Equal("3", await ShowAsync());

        IridiumClient other = Client.ForTenant("other");
        await other.ImportAsync(await Client.ExportAsync(new ExportOptions { Move = true }));
        await other.ResumeImportedAsync();

        Assert.Equal(3, (await other.GetDeploymentAsync("app"))!.Settings[0].Value.GetInt32());
        Assert.Equal("3", await other.GetProgram("app", "new").CallAsync<string>("show", []));
    }

    private static Dictionary<string, object?> Values((string Name, object? Value)[] values) => values.ToDictionary();

    private Task<Deployment> DeployWithAsync(string source, params (string, object?)[] values) =>
        Client.DeployAsync("app", Source(Prelude + Imports + source, "app.py"), new() { Settings = Values(values) });

    private Task<Deployment> SetAsync(params (string, object?)[] values) => App.SetSettingsAsync(Values(values));

    private Task<string> ShowAsync(string key = "a") => Client.GetProgram("app", key).Call<string>("show");
}
