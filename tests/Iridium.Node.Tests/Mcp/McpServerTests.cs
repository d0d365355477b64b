using System.Net;
using System.Text.Json;
using Iridium.Actors;
using Iridium.Node.Tests.Client;
using ModelContextProtocol;
using ModelContextProtocol.Client;
using ModelContextProtocol.Extensions.Tasks;
using ModelContextProtocol.Protocol;

namespace Iridium.Node.Tests.Mcp;

/// <summary>The MCP server over HTTP, with the official C# client.</summary>
public sealed class McpServerTests(McpApplication app) : IClassFixture<McpApplication>
{
    private const IridiumRoles Approver = IridiumRoles.Call | IridiumRoles.Approve;

    [Theory, InlineData(null), InlineData("2025-06-18")]
    public async Task Notebooks_keep_their_state_and_belong_to_the_callers_identity(string? version)
    {
        await using McpClient ada = await app.ConnectAsync(
            await app.CreateTokenAsync(IridiumRoles.Call),
            null,
            version
        );
        await using McpClient bob = await app.ConnectAsync(
            await app.CreateTokenAsync(IridiumRoles.Call),
            null,
            version
        );

        Assert.Equal("hi\n41", await ada.RunAsync("x = 41\nprint('hi')\nx"));
        Assert.Equal("42", await ada.RunAsync("x + 1"));

        Assert.Contains("NameError", await ada.RunAsync("x", notebook: "other"));
        CallToolResult foreign = await bob.CallAsync("python", new { code = "x" });
        Assert.True(foreign.IsError);
        Assert.Contains("NameError", foreign.Text());
        Assert.Contains("'code' is missing", (await ada.CallAsync("python", new { })).Text());
        Assert.Contains("'code' must be a string", (await ada.CallAsync("python", new { code = 1 })).Text());
        Assert.Contains("50 characters", await ada.RunAsync("1", new string('n', 300)));
    }

    [Fact]
    public async Task A_clients_mistakes_do_not_reach_the_log()
    {
        await using McpClient client = await app.ConnectAsync(await app.CreateTokenAsync(IridiumRoles.Call));

        await Assert.ThrowsAsync<McpProtocolException>(() => client.CallAsync("missing", new { }));
        await Assert.ThrowsAsync<McpProtocolException>(() => client.GetTaskAsync("missing").AsTask());

        Assert.Empty(app.Warnings);
    }

    [Fact]
    public async Task A_published_deployment_has_a_tool_for_each_function()
    {
        await using McpClient client = await app.ConnectAsync(await app.CreateTokenAsync(IridiumRoles.Call));
        var line = new { item = "tea", price = new { cents = 250 } };

        Dictionary<string, Tool> tools = (await client.ListToolsAsync()).ToDictionary(
            one => one.Name,
            one => one.ProtocolTool
        );
        await client.CallAsync("cart_add", new { key = "ada", line });
        CallToolResult added = await client.CallAsync("cart_add", new { key = "ada", line });

        Assert.Equal(
            ["python", "cart_add", "cart_find", "cart_fail", "cart_pay", "wait_for_call", "cancel_call"],
            tools.Keys
        );
        Assert.Contains("Refunds an order.", tools["python"].Description);
        Assert.Equal("Adds a line.", tools["cart_add"].Description);
        JsonElement input = tools["cart_add"].InputSchema;
        Assert.Equal(["Line", "Price"], input.GetProperty("$defs").EnumerateObject().Select(one => one.Name));
        Assert.DoesNotContain("components", $"{input}{tools["cart_add"].OutputSchema}");
        Assert.Equal(2, added.StructuredContent!.Value.GetProperty("result").GetArrayLength());
        Assert.Equal("own", (await client.CallAsync("cart_find", new { key = "own", instance_key = "bob" })).Text());
        Assert.Equal("ValueError: no such item", (await client.CallAsync("cart_fail", new { })).Text());
        Assert.True((await client.CallAsync("cart_add", new { line = 7 })).IsError);
        await Assert.ThrowsAsync<McpProtocolException>(() => client.CallAsync("vault_open", new { }));
    }

    [Fact]
    public async Task A_caller_reaches_only_its_own_cells_and_the_published_deployments_of_its_tenant()
    {
        await using McpClient ada = await app.ConnectAsync(await app.CreateTokenAsync(IridiumRoles.Call));
        await using McpClient bob = await app.ConnectAsync(await app.CreateTokenAsync(Approver));
        await using McpClient rival = await app.ConnectAsync(await app.CreateTokenAsync(Approver, "rival"));
        string cell = (await ada.RunAsync("refund(order='foreign')")).Split(' ')[^1];
        string unpublished = $"{await app.Acme.GetProgram("vault").SendAsync("open", [])}";

        foreach (McpClient client in new[] { bob, rival })
        {
            foreach (string id in new[] { cell, unpublished, "nonsense" })
            {
                Assert.Contains("no such call", (await client.CallAsync("cancel_call", new { id })).Text());
                Assert.Contains("no such call", (await client.CallAsync("wait_for_call", new { id })).Text());
                await Assert.ThrowsAsync<McpProtocolException>(() => client.GetTaskAsync(id).AsTask());
            }
        }
        Assert.DoesNotContain(await rival.ListToolsAsync(), tool => tool.Name == "cart_add");

        await ada.CallAsync("cancel_call", new { id = cell });
        Assert.Contains("CancelledError", (await ada.CallAsync("wait_for_call", new { id = cell })).Text());
        Assert.DoesNotContain("foreign", app.Refunds);
    }

    [Fact]
    public async Task A_request_needs_the_role_call_and_the_applications_own_server_stays_apart()
    {
        string reader = await app.CreateTokenAsync(IridiumRoles.Read);
        await using McpClient own = await app.ConnectAsync(reader, path: "/own");

        Assert.Equal(HttpStatusCode.Unauthorized, await PostAsync(null, "{}"));
        Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(reader, "{}"));
        Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(await app.CreateTokenAsync(IridiumRoles.Operate), "{}"));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync(await app.CreateTokenAsync(Approver), "{"));
        Assert.Equal("shout", Assert.Single(await own.ListToolsAsync()).Name);

        async Task<HttpStatusCode> PostAsync(string? token, string body)
        {
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            http.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
            http.DefaultRequestHeaders.Authorization = token is null ? null : new("Bearer", token);
            using var content = new StringContent(body, null, "application/json");
            return (await http.PostAsync($"{app.Address}/mcp", content)).StatusCode;
        }
    }

    [Fact]
    public async Task An_approvers_user_is_asked_for_each_call_and_the_cell_runs_once()
    {
        const string Code = """
            runs = globals().get("runs", 0) + 1
            refund(order="asked-1")
            try: refund(order="asked-2")
            except Exception as error: print(type(error).__name__)
            runs
            """;
        await using McpClient client = await app.ConnectAsync(await app.CreateTokenAsync(Approver), request =>
            request.Message.Contains("asked-2", StringComparison.Ordinal) ? "decline" : "accept"
        );

        Assert.Equal("HostRejected\n1", await client.RunAsync(Code));
        Assert.Equal("7", (await client.CallAsync("cart_pay", new { key = "asked", cents = 7 })).Text());

        Assert.Equal(["asked-1"], app.Refunds.Where(order => order.StartsWith("asked", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Without_the_role_a_client_is_not_asked_cannot_approve_and_waits_for_someone_who_can()
    {
        await using McpClient client = await app.ConnectAsync(await app.CreateTokenAsync(IridiumRoles.Call), _ =>
            "accept"
        );
        string paused = await client.RunAsync("refund(order='waits')");
        string id = paused.Split(' ')[^1];
        PendingCall pending = Assert.Single(await app.Acme.PendingCalls.WaitAsync(CallId.Parse(id).Program));
        CallToolRequestParams forged = McpClients.Request("python", new { code = "" });
        forged.RequestState = id;
        forged.InputResponses = Accept(pending.Id);

        Assert.Contains("needs the role approve", (await client.CallToolAsync(forged)).Text());
        await Assert.ThrowsAsync<McpProtocolException>(() =>
            client.UpdateTaskAsync(new() { TaskId = id, InputResponses = Accept(pending.Id) }).AsTask()
        );
        Assert.IsType<WorkingTaskResult>(await client.GetTaskAsync(id));
        Assert.Contains(pending.Id, paused);
        Assert.DoesNotContain("waits", app.Refunds);

        await app.Acme.PendingCalls.CompleteAsync(pending.Id);
        Assert.Equal("'refunded'", (await client.CallAsync("wait_for_call", new { id })).Text());
    }

    [Fact]
    public async Task A_task_survives_a_restart_while_it_waits_for_its_approval()
    {
        string token = await app.CreateTokenAsync(Approver);
        string id;
        await using (McpClient before = await app.ConnectAsync(token, _ => "accept"))
        {
            CallToolRequestParams request = McpClients.Request("python", new { code = "refund(order='task')" });
            id = (await before.CallToolAsTaskAsync(request)).TaskCreated!.TaskId;
        }

        await app.RestartAsync();
        await using McpClient client = await app.ConnectAsync(token, _ => "accept");
        string approval = Assert.Single((await PollAsync<InputRequiredTaskResult>(client, id)).InputRequests!).Key;
        await client.UpdateTaskAsync(new() { TaskId = id, InputResponses = Accept(approval) });
        await client.UpdateTaskAsync(new() { TaskId = id, InputResponses = Accept(approval) });

        Assert.Contains("refunded", $"{(await PollAsync<CompletedTaskResult>(client, id)).Result}");
        Assert.Single(app.Refunds, "task");
        Assert.StartsWith("token ", (await app.Acme.PendingCalls.GetAsync(approval))!.DecidedBy);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_long_call_becomes_a_task_that_can_be_cancelled()
    {
        await using McpClient client = await app.ConnectAsync(await app.CreateTokenAsync(IridiumRoles.Call));
        CallToolRequestParams request = McpClients.Request("python", new { code = "await asyncio.sleep(86400)" });
        string id = (await client.CallToolAsTaskAsync(request)).TaskCreated!.TaskId;
        Assert.IsType<WorkingTaskResult>(await client.GetTaskAsync(id));

        await client.CancelTaskAsync(id);

        await PollAsync<CancelledTaskResult>(client, id);
        CallToolResult next = await client.CallToolWithPollingAsync(McpClients.Request("python", new { code = "1" }));
        Assert.Equal("1", next.Text());
    }

    private static Dictionary<string, InputResponse> Accept(string approval) =>
        new() { [approval] = InputResponse.FromElicitResult(new ElicitResult { Action = "accept" }) };

    private static async Task<T> PollAsync<T>(McpClient client, string task)
        where T : GetTaskResult
    {
        using var patience = new CancellationTokenSource(Daemon.Patience);
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        GetTaskResult status;
        while ((status = await client.GetTaskAsync(task, patience.Token)) is WorkingTaskResult)
            await poll.WaitForNextTickAsync(patience.Token);
        return Assert.IsType<T>(status);
    }
}
