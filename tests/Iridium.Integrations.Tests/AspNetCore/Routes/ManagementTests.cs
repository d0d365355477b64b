using System.Net.ServerSentEvents;
using Akka.Cluster.Hosting;
using Akka.Remote.Hosting;
using Microsoft.OpenApi;
using Microsoft.OpenApi.Reader;

namespace Iridium.AspNetCore.Tests.Routes;

[Trait("Category", "Core")]
public sealed class ManagementTests(TestApplication app) : IClassFixture<TestApplication>
{
    [Fact]
    public async Task A_deployment_is_compiled_with_its_modules_and_a_broken_one_changes_nothing()
    {
        const string Good =
            """{"source": "from shop.tax import rate\ndef f(): return rate", "modules": {"shop/tax.py": "rate = 19"}}""";
        const string Broken =
            """{"source": "import tax\nfrom host import charge\ncharge()", "modules": {"tax.py": "def f(:\n  pass"}}""";
        JsonElement errors = (await app.SendAsync("PUT /deployments/taxes", Broken)).Is(400).Json.GetProperty("errors");
        Assert.Equal(
            ["tax.py", "taxes.py"],
            errors.EnumerateArray().Select(error => error.GetProperty("file").GetString()).Distinct().Order()
        );
        (await app.SendAsync("GET /deployments/taxes")).Is(404);

        (await app.SendAsync("PUT /deployments/taxes", Good)).Is(201);
        (await app.SendAsync("PUT /deployments/taxes", Good)).Is(200);
        Assert.Equal("19", (await app.SendAsync("POST /call/taxes/f")).Is(200).Text);
        Assert.Contains("rate = 19", (await app.SendAsync("GET /deployments/taxes/source")).Is(200).Text);

        (await app.SendAsync("DELETE /deployments/taxes")).Is(204);
        (await app.SendAsync("PUT /deployments/taxes", """{"source": "def f(x: float): return repr(x)"}""")).Is(201);
        Assert.Equal("\"1.0\"", (await app.SendAsync("POST /call/taxes/f", "[1]")).Is(200).Text);
    }

    [Fact]
    public async Task A_deployment_carries_files_and_imports_modules_from_them()
    {
        static string Body(string path, string content) =>
            $$$"""
                {"source": "import shop.tax\ndef f(): return [shop.rate, shop.tax.extra]", "modules": {"shop/tax.py": "extra = 1"},
                 "files": {"shop/__init__.py": "{{{Convert.ToBase64String(
                    "rate = open('rate.txt').read()"u8
                )}}}", "{{{path}}}": {{{content}}} } }
                """;

        (await app.SendAsync("PUT /deployments/rates", Body("rate.txt", "\"MTk=\""))).Is(201);

        Assert.Equal("""["19",1]""", (await app.SendAsync("POST /call/rates/f")).Is(200).Text);
        Assert.Contains(
            "'../rate.txt'",
            (await app.SendAsync("PUT /deployments/rates", Body("../rate.txt", "\"MTk=\""))).Is(400).Text
        );
        Assert.Contains(
            "Base64",
            (await app.SendAsync("PUT /deployments/rates", Body("rate.txt", "null"))).Is(400).Text
        );
        Assert.Contains(
            "rate.txt",
            (await app.SendAsync("PUT /deployments/rates", Body("rate.txt", "\"!\""))).Is(400).Text
        );
        (await app.SendAsync("PUT /deployments/rates", $$"""{"source": "{{new string('#', 3 << 20)}}"}""")).Is(413);
    }

    [Fact]
    public async Task Programs_are_listed_in_pages_inspected_terminated_and_deleted()
    {
        foreach (string key in new[] { "page1", "page2", "page3" })
            await app.Client.GetProgram("cart", key).CallAsync<int>("add", ["tea"]);
        static string[] Ids(Reply page) =>
            [.. page.Json.GetProperty("items").EnumerateArray().Select(item => item.GetProperty("id").ToString())];
        Reply first = (await app.SendAsync("GET /programs?prefix=cart/page&limit=2")).Is(200);
        Reply second = (await app.SendAsync($"GET /programs?prefix=cart/page&limit=2&after={first["next"]}")).Is(200);
        Assert.Equal(["cart/page1", "cart/page2", "cart/page3"], Ids(first).Concat(Ids(second)));
        Assert.Equal("", second["next"]);
        Assert.Contains("{'tea': 1}", (await app.SendAsync("GET /programs/cart/page1/-/variables")).Is(200).Text);

        (await app.SendAsync("POST /programs/cart/page1/-/resume")).Is(409);
        (await app.SendAsync("POST /programs/cart/page1/-/terminate")).Is(204);
        Assert.Equal("terminated", (await app.SendAsync("GET /programs/cart/page1")).Is(200)["status"]);
        (await app.SendAsync("POST /call/cart/page1/echo")).Is(409);
        (await app.SendAsync("DELETE /programs/cart/page1")).Is(204);
        (await app.SendAsync("DELETE /programs/cart/page1")).Is(404);
        (await app.SendAsync("GET /programs/cart/page1/-/output")).Is(404);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_history_is_paged_from_the_latest_entry_while_the_program_continues()
    {
        static string[] Entries(Reply page) =>
            [
                .. page
                    .Json.GetProperty("items")
                    .EnumerateArray()
                    .Select(item =>
                        $"{item.GetProperty("kind")} {item.GetProperty("name")}({item.GetProperty("arguments")}) {item.GetProperty("result")}".Trim()
                    ),
            ];
        app.Gate("history").Opened.SetResult("open");
        (await app.SendAsync("POST /call/cart/past/add", """["tea"]""")).Is(200);
        (await app.SendAsync("POST /call/cart/past/wait", """["history"]""")).Is(200);
        (await app.SendAsync("POST /call/cart/past/remove", """["milk"]""")).Is(422);
        Reply whole = (await app.SendAsync("GET /programs/cart/past/-/history")).Is(200);
        Assert.Equal(
            [
                "call remove('milk')",
                "call wait('history') 'open'",
                "hostCall host.wait('history') 'open'",
                "call add('tea') 1",
            ],
            Entries(whole)[..4]
        );
        Assert.Equal(
            "KeyError",
            whole.Json.GetProperty("items")[0].GetProperty("failure").GetProperty("type").GetString()
        );

        List<string> paged = [];
        for (string? after = ""; after is not null; )
        {
            Reply page = (await app.SendAsync($"GET /programs/cart/past/-/history?limit=1{after}")).Is(200);
            paged.AddRange(Entries(page));
            after = page["next"] is { Length: > 0 } next ? $"&after={next}" : null;
            (await app.SendAsync("POST /call/cart/past/echo")).Is(200);
        }
        Assert.Equal(Entries(whole), paged);
        (await app.SendAsync("GET /programs/cart/past/-/history?after=7")).Is(400);
        (await app.SendAsync("GET /programs/cart/future/-/history")).Is(404);
    }

    [Fact]
    public async Task Output_is_a_stream_of_events_that_continues_after_the_last_event_id()
    {
        ProgramHandle script = await app.Client.SpawnAsync(
            new ProgramSource("print('name?')\nprint('hello', input())", "greet.py")
        );
        Assert.Contains(script.Id.Name, (await app.SendAsync("GET /scripts")).Is(200).Text);
        string path = $"/programs/{script.Id}/-";
        SseItem<string> prompt = await EventsAsync(app, $"GET {path}/output?follow=true").FirstAsync();
        Assert.StartsWith("name?", TextOf(prompt));

        (await app.SendAsync($"POST {path}/input", """{"line": "ada"}""")).Is(204);
        List<SseItem<string>> rest = await EventsAsync(
                app,
                $"GET {path}/output?follow=true",
                $"Last-Event-ID: {prompt.EventId}"
            )
            .ToListAsync();
        Assert.Equal("name?\nhello ada\n", string.Concat(rest.SkipLast(1).Prepend(prompt).Select(TextOf)));
        Assert.Equal("end", rest[^1].EventType);

        static string TextOf(SseItem<string> item) => JsonElement.Parse(item.Data).GetProperty("text").ToString();
    }

    [Fact]
    public async Task The_openapi_documents_are_valid_and_complete()
    {
        OpenApiDocument api = Parse(await app.SendAsync("GET /openapi/v1.json"));
        Assert.Equal(
            app.AllRoutes.Select(route => route.Name).Order(),
            api.Paths.Values.SelectMany(path => path.Operations!.Values).Select(one => one.OperationId).Order()
        );
        Assert.Equal(app.Api, api.Servers![0].Url);

        OpenApiOperation add = Parse(await app.SendAsync("GET /deployments/cart/openapi.json"))
            .Paths["/call/cart/{key}/add"]
            .Operations![HttpMethod.Post];
        Assert.Equal(
            ("callAdd", "Adds an item, and returns how many of it there are."),
            (add.OperationId, add.Description)
        );
        IOpenApiSchema arguments = add.RequestBody!.Content!["application/json"].Schema!;
        Assert.Equal(["item"], arguments.Required!);
        Assert.Equal(JsonSchemaType.Integer, arguments.Properties!["count"].Type);
        Assert.Equal(JsonSchemaType.Integer, add.Responses!["200"].Content!["application/json"].Schema!.Type);

        const string Namesake =
            "from typing import TypedDict\nclass Problem(TypedDict):\n    size: int\ndef f(p: Problem): pass";
        await app.Client.DeployAsync("namesake", new ProgramSource(Namesake, "namesake.py"));
        OpenApiOperation f = Parse(await app.SendAsync("GET /deployments/namesake/openapi.json"))
            .Paths["/send/namesake/f"]
            .Operations![HttpMethod.Post];
        Assert.Equal(["size"], f.RequestBody!.Content!["application/json"].Schema!.Properties!["p"].Required!);
        Assert.Contains("status", f.Responses!["4XX"].Content!["application/problem+json"].Schema!.Properties!.Keys);

        static OpenApiDocument Parse(Reply reply)
        {
            ReadResult read = OpenApiDocument.Parse(reply.Is(200).Text, "json");
            Assert.Empty(read.Diagnostic!.Errors.Concat(read.Diagnostic.Warnings).Select(error => error.ToString()));
            return read.Document!;
        }
    }

    [Theory]
    [InlineData("GET /openapi/v1.json", "The default is false.")]
    [InlineData("GET /deployments/cart/openapi.json", "The default is 1.")]
    public async Task An_optional_field_has_no_default_for_which_a_generator_would_require_it(string line, string text)
    {
        string document = (await app.SendAsync(line)).Is(200).Text;

        Assert.DoesNotContain("\"default\":", document);
        Assert.Contains(text, document);
    }

    [Fact]
    public async Task A_folder_of_modules_can_be_imported_by_itself()
    {
        const string Body =
            """{"source": "import shop.rules\ndef f(): return shop.rules.__name__", "modules": {"shop/rules/tax.py": ""}}""";
        (await app.SendAsync("PUT /deployments/folders", Body)).Is(201);
        Assert.Equal("\"shop.rules\"", (await app.SendAsync("POST /call/folders/f")).Is(200).Text);
    }

    [Fact]
    public async Task Stubs_describe_the_applications_host_functions() =>
        Assert.Contains("def wait(gate: str)", (await app.SendAsync("GET /stubs")).Is(200).Text);

    [Fact]
    public async Task The_actor_tree_lists_parents_before_their_children()
    {
        JsonElement actors = (await app.SendAsync("GET /cluster/actors?path=/user/iridium&depth=1"))
            .Is(200)
            .Json.GetProperty("actors");
        Assert.Equal("""{"path":"/user/iridium","depth":0}""", actors[0].GetRawText());
        Assert.Contains("""{"path":"/user/iridium/node","depth":1}""", actors.GetRawText());
        Assert.DoesNotContain("\"depth\":2", actors.GetRawText());
        (await app.SendAsync("GET /cluster/actors?path=/user/nobody")).Is(404);
    }

    [Fact]
    public Task A_node_forms_a_cluster_and_streams_its_events() =>
        new TestApplication { Akka = akka => akka.WithRemoting("127.0.0.1", 0).WithClustering() }.RunAsync(async node =>
        {
            string address = (await node.SendAsync("GET /cluster")).Is(200)["address"];
            (await node.SendAsync("POST /cluster/down", """{"node": "nobody"}""")).Is(404);
            (await node.SendAsync("POST /cluster/join", $$"""{"address": "{{address}}"}""")).Is(200);
            await EventsAsync(node, "GET /cluster/events")
                .FirstAsync(item => item.Data.Contains($"\"change\":\"up\",\"address\":\"{address}\""));
            Assert.True(
                Assert
                    .Single((await node.SendAsync("GET /cluster")).Is(200).Json.GetProperty("members").EnumerateArray())
                    .GetProperty("isSelf")
                    .GetBoolean()
            );
        });

    private static async IAsyncEnumerable<SseItem<string>> EventsAsync(
        TestApplication target,
        string line,
        params string[] headers
    )
    {
        using var patience = new CancellationTokenSource(TestApplication.Patience);
        using HttpRequestMessage request = target.Request(line, null, headers);
        using HttpResponseMessage response = await target.Http.SendAsync(
            request,
            HttpCompletionOption.ResponseHeadersRead
        );
        Assert.Equal("text/event-stream", response.Content.Headers.ContentType?.MediaType);
        await foreach (
            SseItem<string> item in SseParser
                .Create(await response.Content.ReadAsStreamAsync())
                .EnumerateAsync(patience.Token)
        )
            yield return item;
    }
}
