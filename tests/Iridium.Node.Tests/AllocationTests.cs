using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Dashboard;
using Iridium.Mcp;
using Iridium.Palladium;
using Iridium.Runtime.Debugger;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ModelContextProtocol.Protocol;
using Xunit.Abstractions;

namespace Iridium.Node.Tests;

/// <summary>Allocations can be counted only for a whole process.</summary>
[CollectionDefinition(nameof(AllocationTests), DisableParallelization = true)]
public sealed class AllocationCollection;

/// <summary>
/// What the node allocates for a request is linear in the bytes that the tenant has written. The routes come from the
/// OpenAPI document, the pages from the host's endpoints, their parameters from their own links and forms, and the
/// methods from the MCP SDK. So whatever is added later is covered. Workers are processes here, and are not counted.
/// </summary>
[Collection(nameof(AllocationTests))]
[Trait("Category", "Long")]
public sealed class AllocationTests(ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    private const int Size = 200_000;

    /// <summary>The server accepts 8 KB for a request's first line.</summary>
    private const int QuerySize = 2000;

    /// <summary>For the longest lists, such as 1,000 tools, and for whatever else the node does meanwhile.</summary>
    private const long FixedBytes = 20 << 20;

    /// <summary>A quotation mark is six characters of HTML, and a JSON value of two bytes is an object.</summary>
    private const long BytesPerByte = 100;

    private const string Service = """
        from __future__ import annotations
        import host
        from dataclasses import dataclass
        @dataclass
        class A:
            a: A | B
        @dataclass
        class B:
            a: A | B
        kept = None
        def union(value: A): pass
        def keep(value=None):
            global kept
            kept = value
            return value
        def fail(depth, text):
            print(text)
            if depth == 0: raise ValueError(text)
            fail(depth - 1, "")
        def ask(value): host.ask(value)

        """;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private static readonly string[] Repetitions = ["\n", "\"", "a/", "a,", "a:1"];

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });
    private readonly List<(string Request, long Input, long Allocated)> _measured = [];
    private readonly HashSet<string> _queryNames = [];
    private readonly HashSet<string> _fieldNames = ["source"];
    private readonly byte[] _buffer = new byte[32 << 20];
    private WebApplication _application = null!;
    private JsonNode _api = null!;
    private int _length;

    private IridiumClient Client => _application.Services.GetRequiredService<IridiumClient>();

    private IEnumerable<(string Method, string Path, JsonNode Operation)> Routes =>
        from path in _api["paths"]!.AsObject()
        from operation in path.Value!.AsObject()
        select (operation.Key.ToUpperInvariant(), path.Key, operation.Value!);

    public async Task InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder
            .Services.AddIridium(options =>
            {
                options.Isolation.Default = "dedicated";
                options.Vm.Output.Rate = options.Vm.Output.Burst = int.MaxValue;
            })
            .UseInMemoryStore()
            .AddHostFunctions(host =>
                host.Add("ask", (JsonElement value) => 0, new HostFunctionOptions { RequiresApproval = true })
            );
        builder.Services.AddAkka("test", akka =>
            akka.ConfigureLoggers(loggers => loggers.ClearLoggers()).WithIridium()
        );
        _application = builder.Build();
        _application.MapIridiumApi("/api");
        _application.MapIridiumDashboard("/ui");
        _application.MapIridiumMcp();
        await _application.StartAsync();
        _http.BaseAddress = new Uri(_application.Urls.Single());
        _api = JsonNode.Parse(await _http.GetStringAsync("/api/openapi/v1.json"))!;
        // The first request to each route initializes its code, and shows the names of its parameters.
        await ReadAllAsync(await StoreAsync("plain", [Service], "1", "text"));
        _measured.Clear();
    }

    public async Task DisposeAsync()
    {
        await _application.StopAsync();
        await _application.DisposeAsync();
    }

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task Showing_what_a_tenant_has_stored_takes_memory_linear_in_its_bytes()
    {
        string blank = $"{Service}{Repeat("\n", Size)}x = 1\n";
        string fields = string.Concat(Enumerable.Range(0, 100).Select(n => $"    {new string('x', 250)}{n}: int\n"));
        string heirs = string.Concat(Enumerable.Range(0, 400).Select(n => $"class C{n}(Base): pass\n"));
        string all = string.Join(',', Enumerable.Range(0, 400).Select(n => $"C{n}"));
        (string Name, string[] Versions, string Value, string Text)[] hostile =
        [
            ("blank", [blank, blank.Replace("\n\n", "\n#\n")], "1", Repeat("\n", Size)),
            ("quotes", [$"{Service}#{Repeat("\"", Size)}"], "1", Repeat("\"", Size)),
            (
                "heirs",
                [
                    $"{Service}from typing import TypedDict\nclass Base(TypedDict):\n{fields}{heirs}def f(x: tuple[{all}]): pass",
                ],
                "1",
                ""
            ),
            (
                "functions",
                [Service + string.Concat(Enumerable.Range(0, 1500).Select(n => $"def f{n}(a:A):0\n"))],
                "1",
                ""
            ),
            ("deep", [Service], Deep(Size / 4), ""),
        ];
        foreach ((string name, string[] versions, string value, string text) in hostile)
        {
            await ReadAllAsync(await StoreAsync(name, versions, value, text));
        }
        Check();
        // A long file is shown in pages, which start at its first change.
        Assert.Matches("(?s)line removed.*Later lines", await _http.GetStringAsync("/ui/deployment?name=blank"));
        string last = await _http.GetStringAsync($"/ui/deployment?name=blank&version=1&skip={Size}");
        Assert.Equal(
            (true, true, false),
            (last.Contains("x = 1"), last.Contains("Earlier lines"), last.Contains("Later lines"))
        );
    }

    [Fact]
    public async Task A_plan_takes_memory_linear_in_what_it_reports()
    {
        for (int key = 0; key < 20; key++)
            await Client.GetProgram("plain", $"{key}").StartAsync();
        string source = Service + string.Concat(Enumerable.Range(0, 4000).Select(n => $"v{n} = 0\n"));
        string route = Routes.First(route => route.Path.EndsWith("/plan", StringComparison.Ordinal)).Path;
        string address = new Stored("plain", "", "", "", 0).Fill(route, "");

        Assert.Equal(200, await SendAsync("POST", address, Json(JsonSerializer.Serialize(new { source }))));

        Assert.Contains("v0 = 0", Encoding.UTF8.GetString(_buffer, 0, _length));
        Check();
    }

    [Fact]
    public async Task A_history_that_is_open_keeps_none_of_its_records_on_the_node()
    {
        ProgramHandle program = Client.GetProgram("plain", "long");
        for (int call = 0; call < 10; call++)
            await program.CallAsync<string>("keep", [Repeat("a", Size)]);
        List<HistoryHandle> open = [await program.OpenHistoryAsync()];
        long before = GC.GetTotalMemory(forceFullCollection: true);

        while (open.Count < 20)
            open.Add(await program.OpenHistoryAsync());

        Assert.InRange(GC.GetTotalMemory(forceFullCollection: true) - before, long.MinValue, 50 * Size);
        // The worker has long dropped the first one, which must not show what has happened since.
        await program.CallAsync<string>("keep", ["later"]);
        Assert.Equal(open[^1].GetTimeline().Count(), open[0].GetTimeline().Count());
    }

    [Fact]
    public async Task Each_route_takes_memory_linear_in_its_request()
    {
        Stored target = await StoreAsync("target", [Service], "1", "");
        await Client.GetProgram("target", "other").StartAsync();
        string union = Repeat("{\"a\":", 26 * 5) + "0" + Repeat("}", 26);
        Assert.Equal(400, await SendAsync("POST", "/api/call/target/new/union", Json($"[{union}]")));
        // Calls come last, because they leave a large history, which searches and plans would read.
        var routes = Routes.OrderBy(route => (IsCall(route.Path), route.Method == "DELETE"));
        foreach ((string method, string path, JsonNode operation) in routes)
        {
            // No tenant can use these, and some would stop the node.
            if (method != "GET" && $"{operation["description"]}".Contains("not bound to a tenant"))
                continue;
            // Changes get an instance of their own, which they may end. The target has been deleted before the calls.
            string address = (IsCall(path) ? target with { Name = "plain" } : target).Fill(
                path,
                method == "GET" ? "k" : "other"
            );
            foreach (
                JsonNode parameter in operation["parameters"]!.AsArray().Where(one => (string?)one!["in"] == "query")!
            )
            {
                foreach (string text in Texts(QuerySize))
                    await SendAsync(method, $"{address}?{parameter["name"]}={Uri.EscapeDataString(text)}");
            }
            JsonNode? schema = operation["requestBody"]?["content"]!.AsObject().Single().Value!["schema"];
            foreach ((string name, string body) in schema is null ? [] : BodiesOf(schema))
                await SendAsync(method, address, Json(body), note: name);
        }
        Check();
    }

    [Fact]
    public async Task Each_page_and_form_takes_memory_linear_in_its_request()
    {
        Stored target = await StoreAsync("target", [Service + Repeat("x = 1\n", 12_000)], "1", "");
        foreach (string page in PagesFor("GET"))
        {
            foreach (string name in _queryNames.Except(["name"]).ToArray())
            {
                string repeated = Repeat($"{name}=a:1&", 3 * QuerySize);
                await SendAsync("GET", $"{page}?{repeated}name=target/k");
                await SendAsync("GET", $"{page}?{name}={Repeat("a,", QuerySize)}&name=target/k&deployment=target");
            }
        }
        foreach (string action in PagesFor("POST"))
        {
            foreach (string field in _fieldNames.ToArray())
            {
                foreach (string text in new[] { Repeat("\n", Size / 4), Deep(Size / 4) })
                {
                    string form = $"{Uri.EscapeDataString(field)}={Uri.EscapeDataString(text)}";
                    string address = $"{action}?name=target&function=keep&id={target.Approval}";
                    await SendAsync("POST", address, Body(form, "application/x-www-form-urlencoded"), note: field);
                }
            }
        }
        Check();
    }

    [Fact]
    public async Task Each_mcp_method_takes_memory_linear_in_its_request()
    {
        string[] values = [.. Values()];
        IEnumerable<string> methods = typeof(RequestMethods)
            .GetFields()
            .Concat(typeof(NotificationMethods).GetFields())
            .Select(field => (string)field.GetValue(null)!);
        foreach (string method in methods.Distinct())
        {
            foreach (string value in values)
                await McpAsync(method, $$"""{"name": "x", "_meta": {"x": {{value}} }, "x": {{value}} }""");
        }
        Assert.Equal(200, await McpAsync("tools/list", "{}"));
        Check();
    }

    private static string Repeat(string text, int length) =>
        string.Concat(Enumerable.Repeat(text, length / text.Length));

    private static bool IsCall(string route) => Regex.IsMatch(route, "^/(call|send)/");

    private static IEnumerable<string> Texts(int length) => Repetitions.Select(text => Repeat(text, length));

    /// <summary>An approval takes no arguments that are much deeper.</summary>
    private static string Deep(int length) => $"{Repeat("[", 30)}{Repeat("0,", length)}0{Repeat("]", 30)}";

    /// <summary>Large, deep and repetitive JSON values.</summary>
    private static IEnumerable<string> Values()
    {
        IEnumerable<string> paths = Enumerable
            .Range(0, Size / 300)
            .Select(n => $"\"m{n}/{Repeat("a/", 280)}b.py\":\"\"");
        return
        [
            .. Texts(Size).Take(3).Select(text => JsonSerializer.Serialize(text).Replace("\\u0022", "\\\"")),
            Deep(Size),
            $"[{Repeat("{},", Size)}{{}}]",
            $"[{Repeat("\"a\",", Size)}\"a\"]",
            $"{{{string.Join(',', paths)}}}",
        ];
    }

    private static ByteArrayContent Json(string text) => Body(text, "application/json");

    private static ByteArrayContent Body(string text, string type) =>
        new(Encoding.UTF8.GetBytes(text)) { Headers = { ContentType = new MediaTypeHeaderValue(type) } };

    /// <summary>Puts each value that fits into each property, beside valid values of the required ones.</summary>
    private IEnumerable<(string Name, string Body)> BodiesOf(JsonNode schema)
    {
        if ((string?)schema["$ref"] is { } reference)
            schema = _api["components"]!["schemas"]![reference.Split('/')[^1]]!;
        if (schema["properties"] is not JsonObject properties)
            return Values().Select(value => ("", $"[{value}]"));
        return from property in properties
            from value in Values()
            let kind = value[0] switch
            {
                '"' => "string",
                '[' => "array",
                _ => "object",
            }
            where property.Value!["type"]?.ToJsonString().Contains(kind) ?? true
            let others = (schema["required"]?.AsArray() ?? []).Select(name => (string)name!).Except([property.Key])
            select (
                property.Key,
                $"{{{string.Concat(others.Select(name => $"\"{name}\":{ValidValueOf(name)},"))}\"{property.Key}\":{value}}}"
            );

        static string ValidValueOf(string property) =>
            property switch
            {
                "source" => JsonSerializer.Serialize(Service),
                "deployment" => "\"target\"",
                "action" => "\"call\", \"function\": \"keep\"",
                _ => "\"a\"",
            };
    }

    private IEnumerable<string> PagesFor(string method) =>
        from endpoint in ((IEndpointRouteBuilder)_application)
            .DataSources.SelectMany(source => source.Endpoints)
            .OfType<RouteEndpoint>()
        let path = endpoint.RoutePattern.RawText!
        where path.StartsWith("/ui", StringComparison.Ordinal) && !path.Contains('{')
        where endpoint.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods.Contains(method)
        orderby path is "/ui/terminate" or "/ui/delete"
        select path;

    /// <summary>Stores a source, a variable, output, a failure in a recursion and an approval.</summary>
    private async Task<Stored> StoreAsync(string name, string[] versions, string value, string text)
    {
        foreach (string source in versions)
            await Client.DeployAsync(name, new ProgramSource(source, "main.py"), new DeployOptions { SkipPlan = true });
        ProgramHandle program = Client.GetProgram(name, "k");
        CallId kept = await program.SendAsync("keep", [JsonElement.Parse(value)]);
        await Client.GetProgram(name, "asks").SendAsync("ask", [JsonElement.Parse(value)]);
        PendingCall approval = (await Client.PendingCalls.WaitAsync($"{name}/asks").WaitAsync(Patience))[0];
        CallId failed = await program.SendAsync("fail", [200, text]);
        await Assert.ThrowsAsync<UncaughtException>(() =>
            Client.GetResultAsync<JsonElement>(failed).WaitAsync(Patience)
        );
        FailureGroup failure = (await Client.Failures.ListAsync(new FailureQuery { Deployment = name }))[0];
        long bytes = versions.Sum(source => source.Length) + value.Length + text.Length;
        return new Stored(name, $"{kept}", approval.Id, failure.Id, bytes);
    }

    /// <summary>Asks each route and page for what has been stored.</summary>
    private async Task ReadAllAsync(Stored stored)
    {
        foreach ((_, string path, _) in Routes.Where(route => route.Method == "GET"))
            await SendAsync("GET", stored.Fill(path, "k"), stored: stored.Bytes);
        string[] queries =
        [
            $"name={stored.Name}&deployment={stored.Name}&id={stored.Failure}&do=call",
            $"name={stored.Name}/k&program={stored.Name}/k&path=kept",
            $"name={stored.Name}/k&do=failure",
        ];
        foreach (string page in PagesFor("GET"))
        {
            foreach (string query in queries)
            {
                await SendAsync("GET", $"{page}?{query}", stored: stored.Bytes);
                string html = stored.Name == "plain" ? Encoding.UTF8.GetString(_buffer, 0, _length) : "";
                _queryNames.UnionWith(Regex.Matches(html, @"(?:\?|&amp;)(\w+)=").Select(name => name.Groups[1].Value));
                foreach (Match field in Regex.Matches(html, @"<(?:input|select|textarea)[^>]* name=""([^""]+)"""))
                {
                    _queryNames.Add(field.Groups[1].Value);
                    _fieldNames.Add(field.Groups[1].Value);
                }
            }
        }
        Assert.Equal(200, await SendAsync("GET", $"/ui/deployment?name={stored.Name}", stored: stored.Bytes));
        Assert.Equal(200, await SendAsync("GET", $"/ui/debug?name={stored.Name}/k&do=failure", stored: stored.Bytes));
    }

    private Task<int> McpAsync(string method, string parameters)
    {
        string id = method.StartsWith("notifications/", StringComparison.Ordinal) ? "" : $"\"id\": {_measured.Count},";
        string body = $$"""{"jsonrpc": "2.0", {{id}} "method": "{{method}}", "params": {{parameters}} }""";
        return SendAsync("POST", "/mcp", Json(body), note: method);
    }

    /// <param name="stored">The bytes that the tenant has stored earlier, and that the response may show.</param>
    private async Task<int> SendAsync(
        string method,
        string address,
        HttpContent? body = null,
        long stored = 0,
        string note = ""
    )
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), address) { Content = body };
        request.Headers.Add("Iridium-Dashboard", "1");
        bool isMcp = address == "/mcp";
        if (isMcp)
        {
            request.Headers.Add("Accept", "application/json, text/event-stream");
            request.Headers.Add("MCP-Protocol-Version", "2025-06-18");
        }
        long input = address.Length + (body?.Headers.ContentLength ?? 0) + stored;
        long before = GC.GetTotalAllocatedBytes();
        using HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        // A stream of events need not end.
        if (isMcp || response.Content.Headers.ContentType?.MediaType != "text/event-stream")
        {
            Stream content = await response.Content.ReadAsStreamAsync();
            _length = await content.ReadAtLeastAsync(_buffer, _buffer.Length, throwOnEndOfStream: false);
        }
        int status = (int)response.StatusCode;
        string line = $"{method} {address[..Math.Min(address.Length, 80)]} {note}: {status}";
        _measured.Add((line, input, GC.GetTotalAllocatedBytes() - before));
        // A request that a limit has refused would show nothing.
        Assert.False(status == 429, $"{line} {Encoding.UTF8.GetString(_buffer, 0, Math.Min(_length, 300))}");
        return status;
    }

    private void Check()
    {
        output.WriteLine($"{_measured.Count} requests, of which these have allocated the most:");
        foreach (
            (string request, long input, long allocated) in _measured.OrderByDescending(one => one.Allocated).Take(20)
        )
            output.WriteLine($"{allocated:N0} bytes for {input:N0}: {request}");
        string[] excessive =
        [
            .. from one in _measured
            where one.Allocated > FixedBytes + BytesPerByte * one.Input
            select $"{one.Allocated:N0} bytes for {one.Input:N0}: {one.Request}",
        ];
        Assert.True(excessive.Length == 0, string.Join('\n', excessive));
        Assert.DoesNotContain(_measured, one => one.Request.EndsWith(": 500", StringComparison.Ordinal));
    }

    private sealed record Stored(string Name, string Call, string Approval, string Failure, long Bytes)
    {
        public string Fill(string route, string key) =>
            "/api" + Regex.Replace(route, @"\{\**(\w+)\}", parameter => parameter.Groups[1].Value switch
                {
                    "deployment" or "name" => Name,
                    "key" => key,
                    "function" => "keep",
                    "id" when route.StartsWith("/calls", StringComparison.Ordinal) => Call,
                    "id" when route.StartsWith("/pending", StringComparison.Ordinal) => Approval,
                    "id" => Failure,
                    _ => "other",
                });
    }
}
