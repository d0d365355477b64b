using Microsoft.Extensions.DependencyInjection;

namespace Iridium.AspNetCore.Tests.Routes;

public sealed class NotebookRouteTests
{
    private const string Cells = "/notebooks/a%2Fb/cells";

    private readonly TestApplication _application = new()
    {
        Services = services => services.AddSingleton<INotebookToolProvider, Echo>(),
    };

    [Fact]
    public Task A_cell_returns_200_even_if_it_fails_and_can_be_streamed() =>
        _application.RunAsync(async app =>
        {
            Reply first = (
                await app.SendAsync($"POST {Cells}?timeout=60s", """{"code": "x = 2\nprint('hi')\nx"}""")
            ).Is(200);
            Reply failed = (await app.SendAsync($"POST {Cells}?timeout=60s", """{"code": "x / 0"}""")).Is(200);
            Reply streamed = (await app.SendAsync($"POST {Cells}/stream?timeout=60s", """{"code": "print(x)"}""")).Is(
                200
            );

            Assert.StartsWith("""{"output":"hi\n","value":"2","error":null,"status":"completed",""", first.Text);
            Assert.Equal("ZeroDivisionError", failed.Json.GetProperty("error").GetProperty("type").GetString());
            Assert.Matches("""(?s)data: \{"output":"2.*"result":\{"output":"2\\n".*event: end""", streamed.Text);
            Assert.Equal(3, (await app.SendAsync($"GET {Cells}")).Is(200).Json.GetArrayLength());
            Assert.Contains("\"name\":\"a/b\"", (await app.SendAsync("GET /notebooks")).Text);
            (await app.SendAsync($"POST {Cells}", """{"script": "1"}""")).Is(400);
            (await app.SendAsync("DELETE /notebooks/a%2Fb")).Is(204);
            (await app.SendAsync("DELETE /notebooks/a%2Fb")).Is(404);
            (await app.SendAsync($"GET {Cells}")).Is(404);
        });

    [Fact]
    [Trait("Category", "Long")]
    public Task A_cell_that_waits_for_an_approval_returns_202() =>
        _application.RunAsync(async app =>
        {
            Reply paused = (
                await app.SendAsync($"POST {Cells}?timeout=60s", """{"code": "print('before')\necho(n=1)"}""")
            ).Is(202);
            JsonElement pending = Assert.Single(paused.Json.GetProperty("pending").EnumerateArray());
            Assert.Equal(
                ("echo", """{"n":1}"""),
                ($"{pending.GetProperty("function")}", $"{pending.GetProperty("arguments")}")
            );
            Assert.Equal("before\n", paused["output"]);
            (await app.SendAsync($"GET /cells/{paused["callId"]}")).Is(202);

            (await app.SendAsync($"POST /pending/{pending.GetProperty("id")}/complete")).Is(200);

            Assert.Equal("{'n': 1}", (await app.SendAsync($"GET /cells/{paused["callId"]}?wait=60s")).Is(200)["value"]);
            Assert.Equal("{'n': 1}", (await app.SendAsync($"GET /calls/{paused["callId"]}")).Is(200)["value"]);
        });

    [Trait("Category", "Long")]
    [Fact]
    public Task Cancelling_a_cell_withdraws_its_approvals() =>
        _application.RunAsync(async app =>
        {
            const string Code = """{"code": "await asyncio.gather(echo(n=1), echo(n=2))"}""";
            Reply paused = (await app.SendAsync($"POST {Cells}?timeout=60s", Code)).Is(202);
            Assert.Equal(2, paused.Json.GetProperty("pending").GetArrayLength());

            (await app.SendAsync($"DELETE /calls/{paused["callId"]}")).Is(200);

            Reply ended = await app.SendAsync($"GET /cells/{paused["callId"]}?wait=60s&waitForApprovals");
            Assert.Equal("CancelledError", ended.Is(200).Json.GetProperty("error").GetProperty("type").GetString());
            Assert.Equal("[]", (await app.SendAsync("GET /pending"))["items"]);
        });

    private sealed class Echo : INotebookToolProvider
    {
        public ValueTask<IEnumerable<NotebookTool>> GetToolsAsync(
            NotebookContext notebook,
            CancellationToken cancellationToken
        ) =>
            new([
                new NotebookTool("echo", (arguments, _, _) => Task.FromResult(arguments)) { RequiresApproval = true },
            ]);
    }
}
