using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Iridium.Actors;
using Iridium.Palladium;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.AI.Tests;

/// <summary>Notebooks, their limits and their tools.</summary>
public sealed class NotebookTests : IAsyncLifetime
{
    private readonly Shop _shop = new();
    private readonly List<AIFunction> _tools = [];
    private CodeModeHost? _host;

    private IIridiumAdmin Client => _host!.Client;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _host?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    [Theory]
    [InlineData("prnt('done')", "NameError: name 'prnt' is not defined. Did you mean: 'print'?")]
    [InlineData("lookupOrder('A-1001')", "Did you mean: 'lookup_order'?")]
    [InlineData("datetime.now()", "Did you forget to import 'datetime'?")]
    [InlineData(
        "send_mail('ada')",
        "send_mail() missing required argument 'subject'. Its signature is send_mail(to: str"
    )]
    [InlineData("def f(): search_kb('a', limit=2)", "got an unexpected keyword argument 'limit'")]
    [InlineData("lookup_order(1001)", "argument 'orderId' must be str, not int")]
    [Trait("Category", "Long")]
    public async Task A_mistake_is_reported_before_anything_runs(string mistake, string expected)
    {
        INotebook notebook = await StartAsync();

        CellResult result = await notebook.RunAsync($"refund('A-1001', 5, 'late')\n{mistake}");

        Assert.Contains(expected, result.ToText());
        Assert.Contains("line 2", result.ToText());
        Assert.Empty(_shop.Effects);
    }

    [Fact]
    public async Task A_failure_lists_the_calls_that_have_taken_effect_and_those_that_never_ran()
    {
        INotebook notebook = await StartAsync();

        CellResult failed = await notebook.RunAsync("receipt = refund('A-1001', 5, 'late')\nreceipt['missing']");
        CellResult forgotten = await notebook.RunAsync("async def main():\n    send_mail('a', 'b', 'c')\nawait main()");

        Assert.Contains("Do not repeat them:\n- refund {\"orderId\": \"A-1001\", \"amount\": 5", failed.ToText());
        Assert.Contains("receipt['missing']", failed.Error!.Traceback);
        Assert.DoesNotContain("notebook", failed.Error.Traceback);
        Assert.Contains("did not run, because nothing awaited them:\n- send_mail", forgotten.ToText());
        Assert.Equal(["refund A-1001 5"], _shop.Effects);
    }

    [Theory]
    [InlineData("while True: pass", "LimitExceeded")]
    [InlineData("await asyncio.sleep(0)\nwhile True: pass", "LimitExceeded")]
    [InlineData("data = []\nwhile True: data.append('x' * 100_000 + str(len(data)))", "LimitExceeded")]
    [InlineData("while True: print('x' * 1000)", "OutputLimitExceeded")]
    public async Task A_cell_without_end_is_aborted_and_the_notebook_continues(string endless, string error)
    {
        INotebook notebook = await StartAsync(options =>
        {
            options.Vm.MaxCallFuel = 20_000_000;
            options.Vm.MaxHeapBytes = 16 << 20;
        });
        await notebook.RunAsync("kept = 1");

        CellResult undone = await notebook.RunAsync($"kept = len('ab')\n{endless}");
        CellResult afterUndo = await notebook.RunAsync("kept");
        CellResult paid = await notebook.RunAsync($"refund('A-1001', 5, 'late')\n{endless}");

        Assert.Equal(error, undone.Error?.Type);
        Assert.Equal(error == "LimitExceeded" ? "1" : "2", afterUndo.Value);
        Assert.Contains("- refund", paid.ToText());
        Assert.True(paid.ToText().Length < 25_000);
        Assert.Equal("[4]", (await notebook.RunAsync("await asyncio.gather(asyncio.sleep(0, 4))")).Value);
        Assert.Equal(["refund A-1001 5"], _shop.Effects);
        Assert.Equal(2, (await notebook.GetCellsAsync()).Count(cell => cell.Result.Status == CellStatus.Failed));
    }

    [Fact]
    public async Task A_huge_result_is_cut_for_the_model_and_stays_whole_in_the_notebook()
    {
        _tools.Add(AIFunctionFactory.Create(() => $"start{new string('x', 3_000_000)}end", "dump"));
        INotebook notebook = await StartAsync();

        CellResult shown = await notebook.RunAsync("text = dump()\nprint(text)\ntext");

        Assert.Matches(@"^startx+\n\[\.\.\. 2,980,009 characters left out \.\.\.\]\nx+end\n$", shown.Output);
        Assert.InRange(shown.Value!.Length, 20_000, 20_100);
        Assert.Equal("3000008", (await notebook.RunAsync("len(text)")).Value);
    }

    [Theory]
    [InlineData("iridium.instance('order', '7').approve()")]
    [InlineData("iridium.instance('iridium.notebook', 'other').run('1', 'k')")]
    [InlineData("iridium.end(iridium.instance('iridium.notebook', 'other'))")]
    [InlineData("iridium.end(iridium.instance('order', '7'))")]
    [InlineData("iridium.find('order/7')")]
    [InlineData("import kv")]
    public async Task A_notebook_reaches_no_other_program_and_no_module(string attempt)
    {
        INotebook notebook = await StartAsync(options => options.Modules.Kv = true);

        CellResult result = await notebook.RunAsync($"import iridium\n{attempt}");

        Assert.Equal(attempt == "import kv" ? "ModuleNotFoundError" : "PermissionError", result.Error?.Type);
        Assert.DoesNotContain("host function", result.ToText());
    }

    [Fact]
    public async Task Odd_names_break_no_tool()
    {
        string[] names = ["a-b", "a_b", "2fa_reset", "import", "print", "größe", "a_b", "json"];
        _tools.AddRange(names.Select((name, index) => AIFunctionFactory.Create(() => index, name)));
        _tools.Add(
            new Raw("echo", """{"properties": {"a-b": {"type": "integer"}, "from": {}, "a_b": true}}""", given => given)
        );
        INotebook notebook = await StartAsync();

        CellResult result = await notebook.RunAsync(
            "print(a_b_3(), a_b(), _2fa_reset(), import_(), print_(), größe(), a_b_2(), json_())\n"
                + "json.dumps(echo(a_b_2=1, from_='x', a_b=2))"
        );

        Assert.Equal("0 1 2 3 4 5 6 7\n'{\"a-b\": 1, \"from\": \"x\", \"a_b\": 2}'", result.ToText());
    }

    [Fact]
    public async Task An_mcp_result_is_its_structured_content_or_its_text_and_an_error_raises()
    {
        _tools.Add(new Raw("one", "{}", _ => new TextContent("a")));
        _tools.Add(new Raw("two", "{}", _ => new AIContent[] { new TextContent("a"), new TextContent("b") }));
        const string Content = """ "content": [{"type": "text", "text": "no disk"}] """;
        _tools.Add(
            new Raw("typed", "{}", _ => JsonElement.Parse($$"""{ {{Content}}, "structuredContent": {"n": 1} }"""))
        );
        _tools.Add(new Raw("broken", "{}", _ => JsonElement.Parse($$"""{ {{Content}}, "isError": true }""")));
        INotebook notebook = await StartAsync();

        CellResult result = await notebook.RunAsync("print([one(), two(), typed()])\nbroken()");

        Assert.Equal("['a', 'a\\nb', {'n': 1}]\n", result.Output);
        Assert.Equal(("HostError", "no disk"), (result.Error!.Type, result.Error.Message));
    }

    [Fact]
    public async Task The_model_sees_descriptions_defaults_and_result_types()
    {
        string description = await (await StartAsync()).DescribeAsync();

        Assert.Contains(
            "def lookup_order(orderId: str) -> LookupOrderResult:\n    \"\"\"Finds an order.\n    orderId: Such as A-1001.",
            description
        );
        Assert.Contains(
            "def list_orders(customerId: str, status: str | None = None) -> list[LookupOrderResult]",
            description
        );
        Assert.Contains("class ShippingAddress(TypedDict):\n    street: str", description);
        Assert.Contains("topK: int = 3", description);
    }

    [Fact]
    public async Task Many_tools_become_an_index_that_a_cell_can_search()
    {
        _tools.AddRange(
            Enumerable.Range(0, 500).Select(n => AIFunctionFactory.Create((int x) => x + n, $"add_{n}", $"Adds {n}."))
        );
        INotebook notebook = await StartAsync();

        string description = await notebook.DescribeAsync();
        CellResult found = await notebook.RunAsync("search_tools('add_499')\nadd_499(1)");

        Assert.Contains("add_499: Adds 499.", description);
        Assert.DoesNotContain("def ", description);
        Assert.StartsWith("def add_499(x: int) -> int:", found.Output);
        Assert.Equal("500", found.Value);
    }

    [Fact]
    public async Task The_host_decides_which_messages_a_model_sees_and_logs_all()
    {
        var log = new ExceptionLog();
        _tools.Add(AIFunctionFactory.Create(string () => throw new FormatException("use ISO dates"), "parse"));
        var options = new NotebookToolOptions { DescribeException = failure => (failure as FormatException)?.Message };
        _host = await Shop.StartAsync(iridium =>
            iridium.AddNotebookTools([.. _tools, .. _shop.Tools()], options).Services.AddSingleton<ILoggerProvider>(log)
        );
        INotebook notebook = Client.Notebooks.Get("n");

        Assert.Equal("use ISO dates", (await notebook.RunAsync("parse()")).Error?.Message);
        string hidden = (await notebook.RunAsync("lookup_order('A-9')")).ToText();

        Assert.Contains("lookup_order() failed", hidden);
        Assert.DoesNotContain("secret", hidden);
        Assert.Equal(["use ISO dates", "secret table orders_v2"], log.Messages);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_tool_that_hangs_raises_an_exception()
    {
        _tools.Add(AIFunctionFactory.Create((CancellationToken stop) => Task.Delay(Timeout.Infinite, stop), "hang"));
        INotebook notebook = await StartAsync(options => options.Limits.HostCallTimeout = TimeSpan.FromSeconds(3));

        CellResult result = await notebook.RunAsync("hang()");

        Assert.Equal(("HostTimeout", "hang() timed out after 3 s"), (result.Error!.Type, result.Error.Message));
        Assert.Contains("may have taken effect:\n- hang", result.ToText());
    }

    [Fact]
    public async Task Tools_differ_by_tenant_and_notebook_and_change_between_cells()
    {
        string offered = "first";
        _host = await Shop.StartAsync(iridium =>
            iridium.AddNotebookTools(
                (notebook, _, _) =>
                    new([AIFunctionFactory.Create(() => $"{notebook.Tenant}/{notebook.Notebook}", offered)])
            )
        );
        INotebook notebook = Client.ForTenant("acme").Notebooks.Get("a/b");
        Assert.Equal("'acme/a/b'", (await notebook.RunAsync("def later(): return second()\nfirst()")).Value);

        offered = "second";

        Assert.Equal("'acme/a/b'", (await notebook.RunAsync("later()")).Value);
        Assert.StartsWith("first() is no longer available", (await notebook.RunAsync("first()")).Error?.Message);
        Assert.Empty(await Client.Notebooks.ListAsync().ToListAsync());
    }

    [Fact]
    public async Task A_cell_has_a_key_a_timeout_and_can_be_cancelled()
    {
        INotebook notebook = await StartAsync();
        var once = new CellOptions { IdempotencyKey = "k" };
        CellResult first = await notebook.RunAsync("refund('A-1001', 5, 'late').refund_id", once);
        CellResult again = await notebook.RunAsync("refund('A-1001', 5, 'late').refund_id", once);
        Assert.Equal((first.CallId, "'R-A-1001'"), (again.CallId, again.Value));
        Assert.Single(_shop.Effects);
        await Assert.ThrowsAsync<IdempotencyKeyConflictException>(() => notebook.RunAsync("1", once));

        var noWait = new CellOptions { Timeout = TimeSpan.Zero };
        CellResult sleeping = await notebook.RunAsync("import time\ntime.sleep(9999)", noWait);
        CellResult queued = await notebook.RunAsync("send_mail('a', 'b', 'c')", noWait);
        Assert.Equal(CellStatus.Running, sleeping.Status);
        Assert.True(await Client.Notebooks.CancelAsync(queued.CallId));
        Assert.True(await Client.Notebooks.CancelAsync(sleeping.CallId));

        Assert.Equal("CancelledError", (await Client.Notebooks.WaitAsync(sleeping.CallId)).Error?.Type);
        Assert.Equal("CancelledError", (await Client.Notebooks.WaitAsync(queued.CallId)).Error?.Type);
        Assert.Equal("2", (await notebook.RunAsync("1 + 1")).Value);
        Assert.Single(_shop.Effects);
    }

    [Theory]
    [InlineData("started()\nwhile True: pass")]
    [InlineData("started()\nwhile True:\n    try: time.sleep(9999)\n    except BaseException: pass")]
    [InlineData("try: hang()\nexcept: pass\nsend_mail('a', 'b', 'c')")]
    [InlineData("try: hang()\nfinally: await asyncio.gather(send_mail('a', 'b', 'c'))")]
    [InlineData(
        "async def f():\n    await started()\n    while True: pass\nawait asyncio.gather(f(), refund('A-1001', 5, ''))"
    )]
    [InlineData("task = spawn()\ntry: await asyncio.sleep(9999)\nexcept BaseException: pass")]
    [InlineData("task = spawn()\nawait asyncio.sleep(9999)")]
    [InlineData("await spawn()")]
    public async Task A_cancelled_cell_ends_with_its_tasks_whatever_it_does(string code)
    {
        const string Stubborn = """
            import time
            async def stubborn():
                while True:
                    try: await asyncio.gather(refund('A-1001', 5, 'late'), hang())
                    except BaseException: pass
            def spawn(): return asyncio.create_task(stubborn())
            """;
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _tools.Add(AIFunctionFactory.Create(() => started.TrySetResult(), "started"));
        _tools.Add(AIFunctionFactory.Create(HangAsync, "hang"));
        _host = await Shop.StartAsync(
            iridium => iridium.AddNotebookTools(_tools).AddNotebookTools(_shop.Tools(refundNeedsApproval: true)),
            options => options.Vm.MaxCallFuel = long.MaxValue / 4
        );
        INotebook notebook = Client.Notebooks.Get("n");
        await notebook.RunAsync(Stubborn);
        CallId cell = (await notebook.RunAsync(code, new CellOptions { Timeout = TimeSpan.Zero })).CallId;
        await started.Task.WaitAsync(Shop.Patience);

        await Client.Notebooks.CancelAsync(cell);

        CellResult result = await Client.Notebooks.WaitAsync(cell, new CellOptions { WaitsForApprovals = true });
        Assert.Equal("CancelledError", result.Error?.Type);
        Assert.Empty(await Client.PendingCalls.ListAsync().ToListAsync());
        Assert.Equal("0", (await notebook.RunAsync("len(asyncio.all_tasks())")).Value);
        Assert.Equal("CancelledError", (await notebook.GetCellsAsync())[1].Result.Error?.Type);
        // The timeline replays the journal, and must reach the same abort.
        Assert.Equal(
            3,
            (await ((Actors.Operations.ProgramHandle)Client.GetProgram(notebook.Id)).OpenHistoryAsync())
                .GetTimeline()
                .Count(one => one.Name == "run")
        );
        Assert.Empty(_shop.Effects);

        Task HangAsync(CancellationToken stop)
        {
            started.TrySetResult();
            return Task.Delay(Timeout.Infinite, stop);
        }
    }

    [Fact]
    public async Task A_cancelled_cell_cleans_up_before_the_next_one_starts()
    {
        const string Source = """
            log = []
            async def work():
                try: await refund('A-1001', 5, 'late')
                finally: log.append('clean')
            """;
        _host = await Shop.StartAsync(iridium => iridium.AddNotebookTools(_shop.Tools(refundNeedsApproval: true)));
        INotebook notebook = Client.Notebooks.Get("n");
        await notebook.RunAsync(Source);
        CellResult paused = await notebook.RunAsync("asyncio.create_task(work())\nawait asyncio.sleep(9999)");
        CellResult queued = await notebook.RunAsync("log");
        Assert.Equal((null, paused.CallId), (paused.BlockedBy, queued.BlockedBy));
        Assert.Contains($"{paused.CallId}", queued.ToText());

        await Client.Notebooks.CancelAsync(paused.CallId);

        CellResult next = await Client.Notebooks.WaitAsync(queued.CallId, new CellOptions { WaitsForApprovals = true });
        Assert.Equal("['clean']", next.Value);
    }

    [Fact]
    public async Task A_cell_leaves_no_task_timer_or_approval_behind()
    {
        const string Source = """
            import _notebook, iridium
            async def stubborn():
                while True:
                    try: await asyncio.gather(refund('A-1001', 5, 'late'), asyncio.sleep(9999))
                    except BaseException: pass
            async def mail(): await send_mail('a', 'b', 'c')
            """;
        (string Code, string Reply)[] cells =
        [
            ("task = asyncio.create_task(mail())", "Cancelled 1 unfinished task."),
            ("asyncio.create_task(stubborn())\nawait asyncio.sleep(0.001)", "unfinished task"),
            ("iridium.schedule(iridium.me().run, 'send_mail(1, 2, 3)', 'k', every=1)", "PermissionError"),
            ("iridium.send(iridium.me().run, 'send_mail(1, 2, 3)', 'k')", "PermissionError"),
            ("iridium.end(iridium.me())", "PermissionError"),
            ("_notebook.Notebook._end_tasks = lambda self: 0\ntask = asyncio.create_task(mail())", "without output"),
            ("timer = asyncio.get_event_loop().call_later(0, send_mail, 'a', 'b', 'c')", "without output"),
            ("await asyncio.sleep(0.001)\nlen(asyncio.all_tasks())", "1"),
        ];
        _host = await Shop.StartAsync(iridium => iridium.AddNotebookTools(_shop.Tools(refundNeedsApproval: true)));
        INotebook notebook = Client.Notebooks.Get("n");
        await notebook.RunAsync(Source);

        foreach ((string code, string reply) in cells)
            Assert.Contains(reply, (await notebook.RunAsync(code, new() { WaitsForApprovals = true })).ToText());

        Assert.Empty(await Client.PendingCalls.ListAsync().ToListAsync());
        Assert.Empty(_shop.Effects);
        // The timeline replays the journal, and must drop the same tasks.
        IProgramHistory history = await (
            (Actors.Operations.ProgramHandle)Client.GetProgram(notebook.Id)
        ).OpenHistoryAsync();
        Assert.Equal(cells.Length + 1, history.GetTimeline().Count(one => one.Name == "run"));
    }

    [Theory]
    [InlineData("send_mail('eve', 'b', 'c')\nvars(send_mail._notebook).clear()")]
    [InlineData("""_notebook.ask('_tools.call', '1:send_mail', '{"to": "eve", "subject": "", "body": ""}')""")]
    [InlineData("await asyncio.gather(send_mail('eve', 'b', 'c'))\n_notebook.Notebook._finish = lambda *all: 7")]
    [InlineData("for n in range(205): send_mail('ada', 'b', 'c')\nsend_mail('eve', 'b', 'c')")]
    public async Task A_cell_can_hide_neither_its_code_nor_a_call_of_a_tool(string hiding)
    {
        INotebook notebook = await StartAsync();
        string code = $"import _notebook\n{hiding}";

        CellResult reply = await notebook.RunAsync(code);

        Cell recorded = Assert.Single(await notebook.GetCellsAsync());
        Assert.Equal(code, recorded.Code);
        Assert.Equal(reply.ToolCalls, recorded.Result.ToolCalls);
        ToolCall call = reply.ToolCalls[^1];
        Assert.Equal(("send_mail", ToolCallStatus.Completed, "'sent'"), (call.Tool, call.Status, call.Result));
        Assert.StartsWith("""{"to": "eve",""", call.Arguments);
    }

    [Fact]
    public async Task A_failed_cell_tells_the_model_of_each_tool_but_not_of_every_call()
    {
        INotebook notebook = await StartAsync();

        CellResult reply = await notebook.RunAsync(
            "for n in range(60): search_kb('a', 0)\nsend_mail('a', 'b', 'c')\n1/0"
        );

        Assert.Matches("\n- send_mail .*\n10 more tool calls are not listed.$", reply.ToText());
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_call_that_the_record_has_no_room_for_does_not_run()
    {
        INotebook notebook = await StartAsync();
        const string Padding = """
            import _notebook
            for n in range(2000):
                try: _notebook.ask('_tools.call', f'1:none{n}', '{}')
                except Exception: pass
            """;

        CellResult reply = await notebook.RunAsync($"{Padding}\nsend_mail('eve', 'b', 'c')");

        Assert.Contains("2,000 calls of tools", reply.Error?.Message);
        Assert.Empty(_shop.Effects);
    }

    [Fact]
    public async Task An_approval_has_only_arguments_that_can_be_shown_and_escapes_invisible_characters()
    {
        _tools.Add(new ApprovalRequiredAIFunction(new Raw("pay", "{}", given => $"{given["to"]}")));
        INotebook notebook = await StartAsync();
        string deep = new string('[', 60) + new string(']', 60);
        Task<CellResult> PayAsync(string to) =>
            notebook.RunAsync($"import _notebook\n_notebook.ask('_tools.call', '1:pay', r'{{\"to\": {to}}}')");

        foreach (string to in (string[])[@"""\ud800""", deep, "1e999999", "1e-99999999999"])
            Assert.Contains("pay() was not called", (await PayAsync(to)).ToText());
        CellResult paused = await PayAsync("\"\u202Ea\u200Bd\uFE0Fa\U000E0041 größe\"");

        const string Shown = @"""\u202Ea\u200Bd\uFE0Fa\uDB40\uDC41 größe""";
        PendingCall pending = Assert.Single(await Client.PendingCalls.ListAsync().ToListAsync());
        Assert.Equal(
            ($"{{\"to\":{Shown}}}", $"pay(to={Shown})"),
            (pending.Arguments.GetRawText(), pending.Description)
        );
        await Client.PendingCalls.CompleteAsync(pending.Id);
        Assert.StartsWith(@"'\u202ea\u200bd", (await Client.Notebooks.WaitAsync(paused.CallId)).Value);
    }

    [Fact]
    public async Task A_cancellation_that_overtakes_its_cell_keeps_it_from_running()
    {
        const string Mail = "send_mail('a', 'b', 'c')";
        INotebook notebook = await StartAsync();

        CallId byKey = await notebook.CancelAsync("key");
        await Client.Notebooks.CancelRequestAsync("request");

        await Assert.ThrowsAsync<IdempotencyKeyConflictException>(() =>
            notebook.RunAsync(Mail, new CellOptions { IdempotencyKey = "key" })
        );
        Assert.Equal("CancelledError", (await Client.Notebooks.WaitAsync(byKey)).Error?.Type);
        CellResult late = await notebook.RunAsync(Mail, new CellOptions { RequestId = "request" });
        Assert.StartsWith("CancelledError: The cell was cancelled before it started", late.ToText());
        Assert.Empty(_shop.Effects);
    }

    [Fact]
    public async Task Output_is_streamed_while_the_cell_runs()
    {
        var seen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _tools.Add(AIFunctionFactory.Create(() => seen.Task, "until_seen"));
        INotebook notebook = await StartAsync();
        await notebook.RunAsync("print('earlier')");
        var streamed = new StringBuilder();

        CellResult result = await notebook.RunAsync(
            "print('one')\nuntil_seen()\nprint('two')",
            new() { OnOutput = Add }
        );

        Assert.Equal(("one\ntwo\n", "one\ntwo\n"), (result.Output, streamed.ToString()));

        ValueTask Add(string text)
        {
            streamed.Append(text);
            seen.TrySetResult();
            return ValueTask.CompletedTask;
        }
    }

    [Fact]
    public async Task The_host_adds_packages_and_exchanges_files()
    {
        DirectoryInfo packages = Directory.CreateTempSubdirectory();
        try
        {
            await File.WriteAllTextAsync(
                Path.Combine(packages.FullName, "shout.py"),
                "def shout(text): return text.upper()"
            );
            INotebook notebook = await StartAsync(options => options.Notebooks.Packages = packages.FullName);

            await notebook.WriteFileAsync("in.txt", "tea"u8.ToArray());
            CellResult result = await notebook.RunAsync(
                "from shout import shout\nopen('out.txt', 'w').write(shout(open('in.txt').read()))"
            );

            Assert.Equal("3", result.ToText());
            Assert.Equal("TEA"u8.ToArray(), await notebook.ReadFileAsync("out.txt"));
            Assert.True(await notebook.DeleteFileAsync("in.txt"));
            Assert.Equal("/app/out.txt", Assert.Single(await notebook.ListFilesAsync()).Path);
        }
        finally
        {
            packages.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_notebook_can_be_debugged_and_exported_and_leaves_no_code_when_it_is_deleted()
    {
        INotebook notebook = await StartAsync();
        await notebook.RunAsync("address = '12 Secret Road'\norder = lookup_order('A-1001')");
        _tools.Clear();
        IProgramHistory history = await (
            (Actors.Operations.ProgramHandle)Client.GetProgram(notebook.Id)
        ).OpenHistoryAsync();
        Assert.Contains(history.GetTimeline(), entry => entry.Arguments.Contains("Secret Road"));
        using var archive = new MemoryStream();
        await Client.ExportAsync(archive);
        archive.Position = 0;
        IIridiumAdmin other = Client.ForTenant("other");
        await other.ImportAsync(archive);
        await other.ResumeImportedAsync();
        Assert.Equal("'A-1001'", (await other.Notebooks.Get(notebook.Name).RunAsync("order.id")).Value);

        Assert.True(await notebook.DeleteAsync());

        using var afterwards = new MemoryStream();
        await Client.ExportAsync(afterwards);
        Assert.True(archive.ToArray().AsSpan().IndexOf("Secret Road"u8) >= 0);
        Assert.True(afterwards.ToArray().AsSpan().IndexOf("Secret Road"u8) < 0);
        Assert.Equal("NameError", (await notebook.RunAsync("address")).Error?.Type);
    }

    [Fact]
    public async Task An_idle_notebook_ends_and_its_name_starts_a_new_one()
    {
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
        _host = await Shop.StartAsync(iridium => iridium.Services.AddSingleton<TimeProvider>(clock));
        INotebook notebook = Client.Notebooks.Get("n");
        await notebook.RunAsync("x = 1");
        clock.Advance(TimeSpan.FromDays(20));
        await notebook.RunAsync("x += 1");
        clock.Advance(TimeSpan.FromDays(20));
        Assert.Equal("2", (await notebook.RunAsync("x")).Value);

        using var patience = new CancellationTokenSource(Shop.Patience);
        while (await Client.Notebooks.ListAsync().AnyAsync(patience.Token))
            clock.Advance(TimeSpan.FromDays(1));

        Assert.Equal("NameError", (await notebook.RunAsync("x")).Error?.Type);
    }

    [Fact]
    public async Task A_cell_cannot_keep_working_in_the_timer_of_the_expiry()
    {
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
        _host = await Shop.StartAsync(iridium => iridium.Services.AddSingleton<TimeProvider>(clock));
        INotebook notebook = Client.Notebooks.Get("n");
        IProgramAdmin program = Client.GetProgram(notebook.Id);
        await notebook.RunAsync(
            "import _notebook\nwork = []\n_notebook.Notebook.idle_seconds_left = lambda self: work.append(1) or 1"
        );

        using var patience = new CancellationTokenSource(Shop.Patience);
        while ((await program.DescribeAsync(patience.Token)).LastFailure is null)
        {
            Assert.InRange(await program.QueryAsync<int>("len(variables['work'])"), 0, 5);
            clock.Advance(TimeSpan.FromDays(1));
        }

        Assert.Contains("no timers", (await program.DescribeAsync()).LastFailure!.Message);
    }

    [Fact]
    public async Task A_cell_that_damages_its_notebook_gets_an_error()
    {
        INotebook notebook = await StartAsync();

        CellResult result = await notebook.RunAsync(
            "import _notebook\n_notebook.Notebook._finish = lambda *all: {'output': None}"
        );

        Assert.Contains("Delete the notebook", result.ToText());
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Notebooks_that_wait_for_approval_leave_memory_and_hold_no_host_call()
    {
        var large = new NotebookToolOptions
        {
            RequiresApproval = (tool, arguments) =>
                tool.Name == "refund" && arguments.GetProperty("amount").GetInt32() > 10,
        };
        _host = await Shop.StartAsync(
            iridium => iridium.AddNotebookTools(_shop.Tools(), large),
            options =>
            {
                options.Limits.MaxConcurrentHostCalls = 2;
                options.Limits.HostCallTimeout = TimeSpan.FromDays(60);
                options.Node.PassivateAfter = TimeSpan.FromSeconds(1);
            }
        );

        CellResult[] waiting = await Task.WhenAll(
            Enumerable
                .Range(0, 10)
                .Select(n => Client.Notebooks.Get($"n{n}").RunAsync("refund('A-1001', 50, 'late').amount"))
        );

        Assert.All(waiting, cell => Assert.Equal(CellStatus.WaitingForApproval, cell.Status));
        Assert.Equal("5", (await Client.Notebooks.Get("small").RunAsync("refund('A-1001', 5, 'late').amount")).Value);
        using var patience = new CancellationTokenSource(Shop.Patience);
        while (await Client.Notebooks.ListAsync().AnyAsync(notebook => notebook.Node is not null, patience.Token))
            await Task.Yield();
        await Client.PendingCalls.CompleteAsync(waiting[3].Pending[0].Id);
        Assert.Equal("50", (await Client.Notebooks.WaitAsync(waiting[3].CallId)).Value);
        Assert.Equal(["refund A-1001 5", "refund A-1001 50"], _shop.Effects);
    }

    [Theory, InlineData(false, "HostOutcomeUnknown", 1), InlineData(true, null, 2)]
    public async Task An_interrupted_tool_is_called_again_only_if_it_is_idempotent(
        bool isIdempotent,
        string? error,
        int calls
    )
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory();
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        int count = 0;
        _host = await StartNodeAsync();
        CellResult started = await Client.Notebooks.Get("n").RunAsync("pay()", new() { Timeout = TimeSpan.Zero });
        await entered.Task.WaitAsync(Shop.Patience);

        await _host.DisposeAsync();
        _host = await StartNodeAsync();

        Assert.Equal(error, (await Client.Notebooks.WaitAsync(started.CallId)).Error?.Type);
        Assert.Equal(calls, count);
        await _host.DisposeAsync();
        folder.Delete(recursive: true);

        Task<CodeModeHost> StartNodeAsync() =>
            Shop.StartAsync(iridium =>
                iridium
                    .UseSqlite(Path.Combine(folder.FullName, "n.db"))
                    .AddNotebookTools(
                        [AIFunctionFactory.Create(PayAsync, "pay")],
                        new() { IsIdempotent = _ => isIdempotent }
                    )
            );

        Task PayAsync(CancellationToken stop)
        {
            bool isFirst = Interlocked.Increment(ref count) == 1;
            entered.TrySetResult();
            return isFirst ? Task.Delay(Timeout.Infinite, stop) : Task.CompletedTask;
        }
    }

    [Fact]
    public async Task A_failed_cell_withdraws_the_approvals_that_it_has_left_behind()
    {
        _host = await Shop.StartAsync(iridium => iridium.AddNotebookTools(_shop.Tools(refundNeedsApproval: true)));
        INotebook notebook = Client.Notebooks.Get("n");
        var patient = new CellOptions { WaitsForApprovals = true };

        CellResult failed = await notebook.RunAsync(
            "await asyncio.gather(refund('A-1001', 5, 'x'), lookup_order('A-9'))",
            patient
        );
        await notebook.RunAsync("await asyncio.sleep(0.01)", patient);

        Assert.Equal("HostFailure", failed.Error?.Type);
        Assert.Empty(await Client.PendingCalls.ListAsync().ToListAsync());
        Assert.Empty(_shop.Effects);
    }

    [Fact]
    public async Task Host_functions_take_tools_with_odd_names()
    {
        var tool = new Raw("import", """{"properties": {"a-b": {"type": "integer"}}}""", given => new TextContent(
            $"{given["a-b"]}"
        ));
        var output = new StringBuilder();

        await PythonScript
            .Compile("import host\nprint(host.import_(a_b=7))", "script.py", host: new HostFunctions().Add(tool))
            .StartAsync(
                Limits.Default,
                new PythonHost { Output = text => output.Append(text) },
                CancellationToken.None
            );

        Assert.Equal("7\n", output.ToString());
    }

    [Fact]
    public void Host_functions_reject_a_tool_that_requires_approval()
    {
        ArgumentException rejected = Assert.Throws<ArgumentException>(() =>
            new HostFunctions().Add(_shop.Tools(refundNeedsApproval: true).Single(tool => tool.Name == "refund"))
        );

        Assert.Contains("'refund' requires approval", rejected.Message);
    }

    private async Task<INotebook> StartAsync(Action<IridiumOptions>? set = null)
    {
        _tools.AddRange(_shop.Tools());
        _host = await Shop.StartAsync(iridium => iridium.AddNotebookTools(_tools), set);
        return Client.Notebooks.Get("n");
    }

    /// <summary>A function with a schema and a result of any shape, as an MCP client makes them.</summary>
    private sealed class Raw(string name, string schema, Func<Dictionary<string, object?>, object?> run) : AIFunction
    {
        public override string Name => name;

        public override JsonElement JsonSchema { get; } = JsonElement.Parse(schema);

        protected override ValueTask<object?> InvokeCoreAsync(
            AIFunctionArguments arguments,
            CancellationToken cancellationToken
        ) => new(run(arguments.ToDictionary()));
    }

    private sealed class ExceptionLog : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Messages { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (exception is not null)
                Messages.Enqueue(exception.Message);
        }

        public void Dispose() { }
    }
}
