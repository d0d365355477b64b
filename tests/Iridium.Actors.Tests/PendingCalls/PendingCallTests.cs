using System.Collections.Concurrent;
using System.Text.Json;
using Iridium.Actors.Tests.Archives;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.PendingCalls;

/// <summary>Approvals, callbacks, and host functions that run at most once.</summary>
public sealed class PendingCallTests : IDisposable, IPendingCallSubscriber
{
    private const string Source = """
        import asyncio, host
        from iridium import call, instance, HostError
        def outcome(error): return f"{type(error).__name__}: {error}"
        def blocking(name, *arguments):
            try: return str(getattr(host, name)(*arguments))
            except HostError as error: return outcome(error)
        async def awaited(name, *arguments):
            try: return str(await call(getattr(host, name), *arguments))
            except HostError as error: return outcome(error)
        async def several(*amounts):
            return await asyncio.gather(*[awaited("refund", "A1", cents) for cents in amounts])
        def ping(): return "pong"
        outcomes = []
        async def noted(style, *arguments):
            await asyncio.sleep(0)
            outcomes.append(blocking(*arguments) if style == "blocking" else await awaited(*arguments))
            await asyncio.sleep(3600)
        async def hold():
            outcomes.append("held")
            await asyncio.sleep(3600)
        async def relay():
            await asyncio.sleep(0)
            blocking("mail")
            instance("shop", "other").hold()
        """;

    private readonly TestStore _store = new();
    private readonly ConcurrentQueue<string> _effects = [];
    private readonly ConcurrentQueue<PendingCall> _notified = [];
    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TestNode _node = null!;

    private IIridiumPendingCalls Pending => _node.Client.PendingCalls;

    private ProgramHandle Shop => _node.Client.GetProgram("shop");

    public void Dispose()
    {
        _release.TrySetResult();
        _node.DisposeAsync().AsTask().GetAwaiter().GetResult();
        _store.Dispose();
    }

    Task IPendingCallSubscriber.OnPendingAsync(PendingCall call, CancellationToken cancellationToken)
    {
        _notified.Enqueue(call);
        return Task.CompletedTask;
    }

    [Theory, InlineData("blocking"), InlineData("awaited")]
    public async Task A_call_waits_for_its_approval_in_a_passivated_program_and_then_runs_once(string style)
    {
        await DeployAsync(options => options.Node.PassivateAfter = TimeSpan.FromMilliseconds(50));

        (CallId call, PendingCall pending) = await SendAsync(style, "refund", "A1", 1250);

        await TestNode.Until(Shop, shop => shop.Node is null);
        Assert.Equal("""{"order":"A1","cents":1250}""", pending.Arguments.GetRawText());
        Assert.Equal("""host.refund(order="A1", cents=1250)""", pending.Description);
        Assert.Equal($"{call}", pending.CallId);
        Assert.Equal(pending.Id, Assert.Single(_notified).Id);
        Assert.Empty(_effects);
        await Assert.ThrowsAsync<PendingCallNotFoundException>(() =>
            _node.Client.ForTenant("rival").PendingCalls.CompleteAsync(pending.Id)
        );

        await Pending.CompleteAsync(pending.Id, decidedBy: "ada");

        Assert.Equal("refunded 1250", await ResultAsync(call));
        var repeated = await Assert.ThrowsAsync<PendingCallClosedException>(() => Pending.FailAsync(pending.Id, "no"));
        Assert.Equal((PendingCallStatus.Completed, "ada"), (repeated.Call.Status, repeated.Call.DecidedBy));
        Assert.Equal(["refund 1250"], _effects);
        Assert.Equal(0, _store.Scalar("SELECT COUNT(*) FROM iridium_pending WHERE is_settled = FALSE"));
    }

    [Fact]
    public async Task The_calls_of_a_gather_are_pending_together_and_of_concurrent_decisions_one_wins()
    {
        await DeployAsync();
        CallId call = await Shop.SendAsync("several", [1, 2, 3]);

        await TestNode.Until(() => _notified.Count == 3);
        IReadOnlyList<PendingCall> pending = await Pending.WaitAsync("shop").WaitAsync(TestNode.Patience);
        Assert.Equal("pong", await Shop.Call<string>("ping"));
        List<PendingCall> listed = await Pending.ListAsync().ToListAsync();
        Assert.Equal(
            listed.Skip(1).Select(one => one.Id),
            await Pending.ListAsync(new PendingCallQuery { After = listed[0].Id }).Select(one => one.Id).ToListAsync()
        );
        await Pending.FailAsync(pending[1].Id, "too much");
        await Pending.CompleteAsync(pending[2].Id);
        Exception?[] attempts = await Task.WhenAll(
            Enumerable.Range(0, 8).Select(_ => Record.ExceptionAsync(() => Pending.CompleteAsync(pending[0].Id)))
        );

        Assert.Equal(7, attempts.Count(failure => failure is PendingCallClosedException));
        Assert.Equal(
            ["refunded 1", "HostRejected: too much", "refunded 3"],
            await _node.Client.GetResultAsync<string[]>(call).WaitAsync(TestNode.Patience)
        );
        Assert.Equal(["refund 1", "refund 3"], _effects.Order());
    }

    [Theory, InlineData("blocking"), InlineData("awaited")]
    public async Task A_callback_can_arrive_before_its_function_has_returned(string style)
    {
        await DeployAsync();
        CallId call = await Shop.SendAsync(style, ["sign", "lease"]);
        await TestNode.Until(() => _effects.Count == 1);

        await Pending.CompleteAsync(_effects.Single(), new { SignedBy = "ada" });
        await TestNode.Until(() => _store.Count("iridium_inbox") == 0);
        _release.SetResult();

        Assert.Contains("'signed_by': 'ada'", await ResultAsync(call));
        Assert.Single(_effects);
    }

    [Fact]
    public async Task A_function_chooses_which_calls_need_an_approval_and_cannot_swallow_a_rejection()
    {
        await DeployAsync();

        Assert.Equal("paid", await Shop.Call<string>("blocking", "pay", 5));
        (CallId call, PendingCall pending) = await SendAsync("blocking", "pay", 500);
        await Pending.FailAsync(pending.Id, "");

        Assert.Equal("Pay 500", pending.Description);
        Assert.Equal("HostRejected: host.pay() was rejected", await ResultAsync(call));
    }

    [Fact]
    public async Task An_approval_has_only_arguments_that_can_be_shown_and_escapes_invisible_characters()
    {
        const string Disguised = "\u202Ea\u200Bd\uFE0Fa\U000E0041 größe";
        const string Shown = @"""\u202Ea\u200Bd\uFE0Fa\uDB40\uDC41 größe""";
        await DeployAsync();
        string deep = new string('[', 60) + new string(']', 60);

        foreach (string to in (string[])[@"""\ud800""", deep, "1e999999", "1e-99999999999"])
            Assert.Contains("show() was not called", await Shop.Call<string>("blocking", "show", $"{{\"to\": {to}}}"));
        (CallId call, PendingCall pending) = await SendAsync("blocking", "wire", Disguised);

        Assert.Equal($"{{\"to\":{Shown}}}", pending.Arguments.GetRawText());
        Assert.Equal($"host.wire(to={Shown})", pending.Description);
        await Pending.CompleteAsync(pending.Id);
        Assert.Equal(Disguised, await ResultAsync(call));
    }

    [Fact]
    public async Task Nobody_is_asked_to_approve_a_call_that_could_not_run_again()
    {
        await DeployAsync();

        Assert.Contains("asked for an approval after it had started", await Shop.Call<string>("blocking", "hasty"));

        Assert.Empty(_notified);
    }

    [Theory, InlineData("blocking"), InlineData("awaited")]
    public async Task A_call_expires_after_its_own_timeout_and_is_swept_later(string style)
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await DeployAsync(time: time);
        (CallId call, PendingCall pending) = await SendAsync(style, "pay", 500);
        await TestNode.Until(Shop, shop => shop.NextWakeUp is not null);

        time.Advance(TimeSpan.FromDays(89));
        Assert.Equal(PendingCallStatus.Pending, (await Pending.GetAsync(pending.Id))!.Status);
        Task<string> result = ResultAsync(call);
        await Shop.QueryAsync<int>("1");
        time.Advance(TimeSpan.FromDays(2));

        var late = await Assert.ThrowsAsync<PendingCallClosedException>(() => Pending.CompleteAsync(pending.Id));
        Assert.Equal(PendingCallStatus.Expired, late.Call.Status);
        Assert.StartsWith("HostTimeout: host.pay() was not approved in time", await result);
        await _node.Services.Session.Store!.Sweeper.SweepAsync(time.GetUtcNow().AddDays(8));
        Assert.Null(await Pending.GetAsync(pending.Id));
    }

    [Theory, InlineData("blocking"), InlineData("awaited")]
    public async Task Cancelling_the_waiting_call_cancels_the_pending_one(string style)
    {
        await DeployAsync();
        (CallId call, PendingCall pending) = await SendAsync(style, "refund", "A1", 1);

        await _node.Client.CancelAsync(call);

        await Assert.ThrowsAnyAsync<PythonException>(() => ResultAsync(call));
        await TestNode.Until(async () => !await Pending.ListAsync().AnyAsync());
        var late = await Assert.ThrowsAsync<PendingCallClosedException>(() => Pending.CompleteAsync(pending.Id));
        Assert.Equal(PendingCallStatus.Cancelled, late.Call.Status);
        Assert.Empty(_effects);
    }

    [Theory, InlineData("blocking"), InlineData("awaited")]
    [Trait("Category", "Long")]
    public async Task A_decision_that_no_node_has_delivered_survives_a_crash(string style)
    {
        await DeployAsync(options => options.Node.PassivateAfter = TimeSpan.FromMilliseconds(50));
        (CallId call, PendingCall pending) = await SendAsync(style, "refund", "A1", 7);
        await TestNode.Until(Shop, shop => shop.Node is null);
        await _node.Tenants.SuspendAsync(ProgramId.DefaultTenant);

        await Pending.CompleteAsync(pending.Id);
        await _node.CrashAsync();
        Assert.Empty(_effects);
        _store.Execute("DELETE FROM iridium_pause");
        await RestartAsync();

        await TestNode.Until(() => !_effects.IsEmpty);
        Assert.Equal("refunded 7", await ResultAsync(call));
    }

    [Fact]
    public async Task A_function_that_runs_at_most_once_is_not_repeated_after_a_crash_or_in_an_imported_copy()
    {
        await DeployAsync();
        CallId call = await Shop.SendAsync("awaited", ["mail"]);
        await TestNode.Until(() => !_effects.IsEmpty);
        byte[] archive = await _node.Client.ExportAsync();

        await _node.CrashAsync();
        await RestartAsync();
        IridiumClient copy = _node.Client.ForTenant("copy");
        await copy.ImportAsync(archive);
        await copy.ResumeImportedAsync();

        Assert.StartsWith("HostOutcomeUnknown: host.mail() was interrupted", await ResultAsync(call));
        Assert.StartsWith("HostOutcomeUnknown", await copy.GetResultAsync<string>(call).WaitAsync(TestNode.Patience));
        Assert.Single(_effects);
        _release.SetResult();
        Assert.Equal("None", await Shop.Call<string>("blocking", "mail"));
        Assert.Equal(0, _store.Count("iridium_pending"));
    }

    [Theory]
    [InlineData("blocking", false), InlineData("blocking", true)]
    [InlineData("awaited", false), InlineData("awaited", true)]
    public async Task A_function_that_runs_at_most_once_is_not_repeated_by_a_restore(string style, bool hasReturned)
    {
        await DeployAsync();
        await Shop.SendAsync("noted", [style, "mail"]);
        await TestNode.Until(() => !_effects.IsEmpty);
        RestorePoint point = LatestEvent();
        if (hasReturned)
        {
            _release.SetResult();
            await NotedAsync();
        }

        for (int restores = 0; restores < 2; restores++)
        {
            await Shop.RestoreAsync(point);
            _release.TrySetResult();

            Assert.StartsWith("HostOutcomeUnknown: host.mail() was interrupted", await NotedAsync());
            Assert.Single(_effects);
        }
    }

    [Theory, InlineData("blocking"), InlineData("awaited")]
    public async Task A_function_that_has_not_got_its_approval_can_run_after_a_restore(string style)
    {
        await DeployAsync();
        await SendAsync("noted", style, "refund", "A1", 3);

        await Shop.RestoreAsync(LatestEvent());
        PendingCall again = Assert.Single(await Pending.WaitAsync("shop").WaitAsync(TestNode.Patience));
        await Pending.CompleteAsync(again.Id);

        Assert.Equal("refunded 3", await NotedAsync());
    }

    [Fact]
    public async Task An_archive_carries_no_approval_and_a_moved_program_asks_again()
    {
        await DeployAsync(options => options.Node.PassivateAfter = TimeSpan.FromMilliseconds(50));
        (CallId call, PendingCall pending) = await SendAsync("awaited", "refund", "A1", 9);
        await TestNode.Until(Shop, shop => shop.Node is null);
        IridiumClient target = _node.Client.ForTenant("target");

        await target.ImportAsync(await _node.Client.ExportAsync(new ExportOptions { Move = true }));
        await target.ResumeImportedAsync();

        await Assert.ThrowsAsync<ProgramSuspendedException>(() => Pending.CompleteAsync(pending.Id));
        PendingCall again = Assert.Single(await target.PendingCalls.WaitAsync("shop").WaitAsync(TestNode.Patience));
        Assert.Equal(pending.Id, again.Id);
        await target.PendingCalls.CompleteAsync(again.Id);
        Assert.Equal("refunded 9", await target.GetResultAsync<string>(call).WaitAsync(TestNode.Patience));
    }

    [Fact]
    public async Task A_call_stays_pending_across_an_upgrade_and_goes_with_a_restore_to_before_it()
    {
        await DeployAsync();
        await Shop.Call("ping");
        (CallId kept, PendingCall before) = await SendAsync("awaited", "refund", "A1", 1);
        await _node.DeployAsync("shop", $"{Source}\nadded = 1");
        Assert.Equal(2, (await TestNode.Until(Shop, shop => shop.Version == 2)).Version);
        await Pending.CompleteAsync(before.Id);
        Assert.Equal("refunded 1", await ResultAsync(kept));
        (_, PendingCall after) = await SendAsync("awaited", "refund", "A1", 2);

        await Shop.RestoreAsync(RestorePoint.BeforeUpgrade);

        await Assert.ThrowsAsync<PendingCallNotFoundException>(() => Pending.CompleteAsync(after.Id));
        // The call that was pending at that point has ended since, and does not ask again.
        await Shop.Call("ping");
        Assert.Empty((await Shop.DescribeAsync()).Tasks);
        Assert.Equal(["refund 1"], _effects);
    }

    [Theory, InlineData("def added(): pass"), InlineData("@iridium.migration\ndef remind(old): remind_later()")]
    public async Task A_script_keeps_its_pending_call_across_upgrades(string added)
    {
        const string Script = """
            import host, iridium
            def remind_later(): iridium.send(iridium.instance("shop").ping, after=3600)
            if __name__ == '__main__':
                print(host.refund('A1', 4))
                for _ in range(3): remind_later()
                print(len(iridium.timers()))

            """;
        await DeployAsync();
        var options = new SpawnOptions { Name = "script" };
        ProgramHandle script = await _node.SpawnAsync(Script, options);
        PendingCall pending = Assert.Single(await Pending.WaitAsync("script").WaitAsync(TestNode.Patience));

        await _node.SpawnAsync($"{Script}{added}\n", options);
        await TestNode.Until(script, described => described.Version == 2);
        await _node.SpawnAsync($"{Script}{added}\n{added.Replace("remind(", "again(")}\n", options);
        await TestNode.Until(script, described => described.Version == 3);
        await Pending.CompleteAsync(pending.Id);

        int timers = added.StartsWith('@') ? 5 : 3;
        Assert.Equal($"refunded 4\n{timers}\n", await script.OutputAsync());
        Assert.Single(_notified);
    }

    [Fact]
    public async Task The_rows_are_billed_and_deleted_with_their_program()
    {
        await DeployAsync();
        await Shop.Call("ping");
        long before = await StoredBytesAsync();
        (_, PendingCall pending) = await SendAsync("awaited", "refund", new string('x', 50_000), 1);
        Assert.InRange(await StoredBytesAsync() - before, 50_000, 500_000);
        Assert.StartsWith(
            "HostError: host.refund() was not called: its arguments have",
            await Shop.Call<string>("awaited", "refund", new string('x', 200_000), 1)
        );

        await Shop.DeleteAsync();

        await Assert.ThrowsAsync<PendingCallNotFoundException>(() => Pending.CompleteAsync(pending.Id));
        await TestNode.Until(() => _store.Count("iridium_pending") == 0);
        Assert.InRange(await StoredBytesAsync(), 0, before);

        async Task<long> StoredBytesAsync() =>
            (await _node.Tenants.GetAsync(ProgramId.DefaultTenant))!.Usage.StoredBytes;
    }

    [Fact]
    public async Task Where_nobody_can_approve_the_function_does_not_run()
    {
        const string Script = """
            import host
            try: host.refund("A1", 1)
            except Exception as error: print(error)
            """;
        await StartAsync();
        var printed = new StringWriter();

        string unnamed = await (await _node.SpawnAsync(Script)).OutputAsync();
        await PythonScript
            .Compile(Script, host: _node.Client.HostFunctions)
            .StartAsync(host: new PythonHost { Output = printed.Write });

        Assert.Contains("an unnamed script cannot", unnamed);
        Assert.Contains("needs a node", $"{printed}");
        Assert.Empty(_effects);
    }

    private async Task<(CallId Call, PendingCall Pending)> SendAsync(string style, params object[] arguments)
    {
        CallId call = await Shop.SendAsync(style, arguments);
        return (call, Assert.Single(await Pending.WaitAsync("shop").WaitAsync(TestNode.Patience)));
    }

    [Fact]
    public async Task A_restore_continues_a_task_in_the_call_that_it_was_blocked_in()
    {
        await DeployAsync();
        _release.SetResult();
        ProgramHandle other = _node.Client.GetProgram("shop", "other");
        await other.Call("ping");
        await Shop.SendAsync("relay", []);
        await TestNode.Until(async () => await other.QueryAsync<int>("len(outcomes)") == 1);

        await Shop.RestoreAsync(LatestEvent());

        await TestNode.Until(async () => await other.QueryAsync<int>("len(outcomes)") == 2);
        Assert.Single(_effects);
    }

    private RestorePoint LatestEvent() =>
        RestorePoint.AtEntry(
            _store.Scalar(
                "SELECT MAX(sequence) FROM iridium_journal JOIN iridium_program USING (instance) WHERE name = 'shop'"
            )
        );

    private async Task<string> NotedAsync()
    {
        await TestNode.Until(async () => await Shop.QueryAsync<int>("len(outcomes)") > 0);
        return Assert.Single(await Shop.QueryAsync<string[]>("outcomes"));
    }

    private Task<string> ResultAsync(CallId call) =>
        _node.Client.GetResultAsync<string>(call).WaitAsync(TestNode.Patience);

    private async Task DeployAsync(Action<IridiumOptions>? configure = null, TimeProvider? time = null)
    {
        await StartAsync(configure, time);
        await _node.DeployAsync("shop", Source);
    }

    private async Task RestartAsync()
    {
        await _node.DisposeAsync();
        _store.ExpireLeases();
        await StartAsync();
    }

    private async Task StartAsync(Action<IridiumOptions>? configure = null, TimeProvider? time = null) =>
        _node = await TestNode.StartAsync(_store.Location, configure: configure, time: time, build: iridium =>
        {
            iridium.Services.AddSingleton<IPendingCallSubscriber>(this);
            iridium.AddHostFunctions(host =>
                host.Add("refund", Refund, new HostFunctionOptions { RequiresApproval = true, IsAtMostOnce = true })
                    .Add("mail", MailAsync, new HostFunctionOptions { IsAtMostOnce = true })
                    .Add("pay", PayAsync)
                    .Add("wire", (JsonElement to) => $"{to}", new HostFunctionOptions { RequiresApproval = true })
                    .Add("show", (string json, HostCallContext call) =>
                        call.RequireApprovalAsync(new() { Arguments = JsonElement.Parse(json) })
                    )
                    .Add("hasty", (HostCallContext call) => call.RequireApprovalAsync(), new() { IsAtMostOnce = true })
                    .Add("sign", SignAsync)
            );
        });

    private string Refund(string order, long cents)
    {
        _effects.Enqueue($"refund {cents}");
        return $"refunded {cents}";
    }

    private Task MailAsync()
    {
        _effects.Enqueue("mail");
        return _release.Task;
    }

    private static async Task<string> PayAsync(long cents, HostCallContext call)
    {
        try
        {
            if (cents > 100)
                await call.RequireApprovalAsync(
                    new() { Description = $"Pay {cents}", Timeout = TimeSpan.FromDays(90) }
                );
            return "paid";
        }
        catch (HostException)
        {
            return "swallowed";
        }
    }

    private async Task<Deferred<Signature>> SignAsync(string document, HostCallContext call)
    {
        Deferred<Signature> signature = await call.DeferAsync<Signature>(new() { Description = $"Sign {document}" });
        _effects.Enqueue(signature.Id);
        await _release.Task;
        return signature;
    }

    private sealed record Signature(string SignedBy);
}
