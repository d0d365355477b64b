using System.Net.ServerSentEvents;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using Iridium.Actors.Node;
using Iridium.Actors.Routing;
using Iridium.Actors.Tenants;
using Iridium.AspNetCore.Tests.Access;
using Microsoft.Extensions.Time.Testing;
using Channel = System.Threading.Channels.Channel;

namespace Iridium.AspNetCore.Tests.Routes;

/// <summary>A stream of server-sent events, which a test reads one by one.</summary>
internal sealed class OpenStream(HttpResponseMessage response, SseParser<string> parser) : IDisposable
{
    private readonly IAsyncEnumerator<SseItem<string>> _events = parser.EnumerateAsync().GetAsyncEnumerator();

    public HttpResponseMessage Response => response;

    public string Id => parser.LastEventId;

    public static async Task<OpenStream> OpenAsync(TestApplication app, string path, params string[] headers)
    {
        using HttpRequestMessage request = app.Request($"GET {path}", null, headers);
        HttpResponseMessage response = await app.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(
            (200, "text/event-stream"),
            ((int)response.StatusCode, response.Content.Headers.ContentType?.MediaType)
        );
        return new OpenStream(response, SseParser.Create(await response.Content.ReadAsStreamAsync()));
    }

    /// <returns>The type and the data; null after the last event.</returns>
    public async Task<string?> NextAsync() =>
        await _events.MoveNextAsync().AsTask().WaitAsync(TestApplication.Patience)
            ? $"{_events.Current.EventType} {_events.Current.Data}"
            : null;

    public void Dispose() => response.Dispose();
}

public sealed class LiveRouteTests(SecuredApplication app) : IClassFixture<SecuredApplication>
{
    private const string Dial = """
        import random
        from iridium import end, me
        STEP = 1
        turns = 0
        def turn():
            global turns
            turns += STEP
        def leave(): end(me(), delete=True)
        """;

    [Fact]
    public async Task A_stream_has_values_and_errors_and_a_browser_that_returns_after_its_end_is_sent_away()
    {
        const string Path = "/live/cart/story?expression=items['tea']";
        ProgramHandle cart = app.Client.GetProgram("cart", "story");
        (await app.SendAsync($"GET {Path}", null, app.Admin)).Is(404);
        await cart.CallAsync<int>("add", ["tea"]);
        (await app.SendAsync("GET /live/cart/story", null, app.Admin)).Is(400);

        using OpenStream stream = await OpenStream.OpenAsync(app, Path, app.Admin);
        Assert.Equal(["no"], stream.Response.Headers.GetValues("X-Accel-Buffering"));
        Assert.True(stream.Response.Headers.CacheControl is { NoStore: true, NoTransform: true });
        Assert.Equal("value 1", await stream.NextAsync());
        string resumption = $"Last-Event-ID: {stream.Id}";
        await cart.CallAsync<int>("add", ["milk"]);
        await cart.CallAsync<object>("remove", ["tea"]);
        Assert.Matches("^error .*KeyError", await stream.NextAsync());
        await cart.CallAsync<int>("add", ["tea"]);
        Assert.Equal("value 1", await stream.NextAsync());
        using (OpenStream again = await OpenStream.OpenAsync(app, Path, app.Admin, resumption))
            Assert.Equal("value 1", await again.NextAsync());

        await cart.DeleteAsync();
        await cart.CallAsync<int>("add", ["tea", 5]);
        Assert.Equal(("end {}", null), (await stream.NextAsync(), await stream.NextAsync()));
        (await app.SendAsync($"GET {Path}", null, app.Admin, $"Last-Event-ID: {stream.Id}")).Is(204);
        using OpenStream late = await OpenStream.OpenAsync(app, Path, app.Admin, resumption);
        Assert.Equal("end {}", await late.NextAsync());
    }

    [Fact]
    public async Task Followers_share_each_evaluation()
    {
        ProgramHandle dial = await StartDialAsync("shared");
        const string Path = "/live/shared?expression=turns,random.SystemRandom().random()";
        using OpenStream first = await OpenStream.OpenAsync(app, Path, app.Admin);
        using OpenStream second = await OpenStream.OpenAsync(app, Path, app.Admin);
        await Task.WhenAll(first.NextAsync(), second.NextAsync());

        await dial.CallAsync<object>("turn", []);

        Assert.Equal(await SkipToAsync(first, "value [2,"), await SkipToAsync(second, "value [2,"));
    }

    [Fact]
    public async Task A_program_that_keeps_changing_is_evaluated_ten_times_a_second()
    {
        var time = new ObservedTime();
        ClientContext real = app.Client.Context;
        var accessor = new NodeAccessor(real.Options, new NodeEnvironment(time, Random.Shared));
        var target = new LiveTarget(ProgramId.Parse("default", "dial"), Instance: 1, Run: 1, Sequence: 0);
        var program = new FollowedProgram(target.Id, target.Sequence);
        using var feed = new LiveFeed(
            program,
            target,
            null,
            new(accessor, real.Options, real.Host, real.Tools, real.Audit, real.Recipes)
        );
        using var patience = new CancellationTokenSource(TestApplication.Patience);
        DateTimeOffset end = time.GetUtcNow().AddSeconds(1);
        int evaluations = 0;

        for (feed.Start(real.Node.Current!); time.GetUtcNow() < end; evaluations++)
        {
            TimeSpan pause = await time.Timers.Reader.ReadAsync(patience.Token);
            long changes = program.Position.Changes;
            program.Invalidate();
            program.Invalidate();
            Assert.Equal(changes, feed.Current.Covers);
            time.Advance(pause);
        }

        Assert.Equal(10, evaluations);
    }

    [Fact]
    public async Task An_id_that_no_stream_has_sent_is_ignored()
    {
        await StartDialAsync("resumed");

        const string Path = "/live/resumed?expression='a\\n\\ud800'*turns";
        using OpenStream stream = await OpenStream.OpenAsync(app, Path, app.Admin, "Last-Event-ID: 5");

        Assert.StartsWith("value \"a\\n", await stream.NextAsync());
    }

    [Fact]
    public async Task A_follower_is_charged_for_a_long_request_and_for_later_evaluations()
    {
        IridiumClient client = app.Client.ForTenant("charged");
        await client.DeployAsync("dial", new ProgramSource(Dial, "dial.py"));
        ProgramHandle dial = client.GetProgram("dial");
        await dial.CallAsync<object>("turn", []);
        RequestAccount account = client.Context.RequestsOf("charged");
        using var patience = new CancellationTokenSource(TestApplication.Patience);
        await using IAsyncEnumerator<int> turns = dial.FollowAsync<int>("turns", null, patience.Token)
            .GetAsyncEnumerator();
        await StartInRequestAsync();

        // An evaluation can be charged after its value has arrived, but not after the next one has.
        double before = account.Usage.CpuSeconds;
        await TurnAsync();
        await TurnAsync();
        Assert.True(account.Usage.CpuSeconds > before);

        string path = $"/live/dial?expression=len('{new string('x', 7000)}')";
        using OpenStream stream = await OpenStream.OpenAsync(app, path, app.Admin, "Iridium-Tenant: charged");
        Assert.Equal("value 7000", await stream.NextAsync());
        Assert.True(account.Bytes > 7000);

        async Task StartInRequestAsync()
        {
            Assert.True(client.Context.Requests.TryEnter(account, 1, int.MaxValue));
            using var ticket = new RequestTicket(client.Context.Requests, account, 0);
            ticket.Measure();
            Assert.True(await turns.MoveNextAsync());
        }

        async Task TurnAsync()
        {
            await dial.CallAsync<object>("turn", []);
            Assert.True(await turns.MoveNextAsync());
        }
    }

    [Fact]
    public async Task It_follows_an_upgrade_and_a_restore_and_ends_when_the_instance_frees_its_name()
    {
        ProgramHandle dial = await StartDialAsync("changing");
        using OpenStream stream = await OpenStream.OpenAsync(app, "/live/changing?expression=turns*STEP", app.Admin);
        Assert.Equal("value 1", await stream.NextAsync());

        await app.Client.DeployAsync("changing", new ProgramSource(Dial.Replace("STEP = 1", "STEP = 5"), "dial.py"));
        Assert.Equal("value 5", await stream.NextAsync());
        await dial.RestoreAsync(RestorePoint.Parse("before-upgrade"));
        Assert.Equal("value 1", await stream.NextAsync());

        await dial.CallAsync<object>("leave", []);
        Assert.Equal("end {}", await stream.NextAsync());
        (await app.SendAsync("GET /live/changing?expression=turns", null, app.Admin)).Is(404);
    }

    [Fact]
    public async Task A_revoked_token_gets_no_further_value()
    {
        ProgramHandle dial = await StartDialAsync("guarded");
        Reply token = await app.SendAsync("POST /tokens", """{"name": "page", "roles": ["read"]}""", app.Admin);
        string reader = $"Authorization: Bearer {token["secret"]}";
        using OpenStream stream = await OpenStream.OpenAsync(app, "/live/guarded?expression=turns", reader);
        Assert.Equal("value 1", await stream.NextAsync());

        (
            await app.SendAsync($"DELETE /tokens/{token.Json.GetProperty("token").GetProperty("id")}", null, app.Admin)
        ).Is(204);
        await dial.CallAsync<object>("turn", []);

        Assert.Matches("^problem .*401", await stream.NextAsync());
        Assert.Null(await stream.NextAsync());
    }

    [Fact]
    public Task Followers_have_their_own_limit_and_a_browser_over_it_is_told_to_return() =>
        new TestApplication
        {
            Services = services =>
                services
                    .Configure<IridiumApiOptions>(options => options.MaxFollowersPerTenant = 3)
                    .Configure<IridiumApiOptions>(options => options.MaxConcurrentRequestsPerTenant = 3),
        }.RunAsync(async small =>
        {
            const string Path = "/live/cart?expression=len(items)";
            await small.Client.GetProgram("cart").CallAsync<int>("add", ["tea"]);
            using OpenStream first = await OpenStream.OpenAsync(small, Path),
                second = await OpenStream.OpenAsync(small, Path),
                third = await OpenStream.OpenAsync(small, Path);

            Assert.Equal("MaxFollowersPerTenant", (await small.SendAsync($"GET {Path}")).Is(429)["limit"]);
            (await small.SendAsync("POST /call/cart/add", """["milk"]""")).Is(200);
            Reply browser = await small.SendAsync(
                $"GET {Path}",
                null,
                "Accept: text/event-stream",
                "Cache-Control: no-cache"
            );
            Assert.Matches("^retry: \\d+\nevent: problem\ndata: .*MaxFollowersPerTenant.*\n\n$", browser.Is(200).Text);
        });

    [Fact]
    public Task One_link_leaves_places_for_other_pages() =>
        new TestApplication
        {
            Services = services => services.Configure<IridiumApiOptions>(options => options.MaxFollowersPerTenant = 12),
        }.RunAsync(async small =>
        {
            await small.Client.GetProgram("cart").CallAsync<int>("add", ["tea"]);
            string link = $"{await small.Client.GetProgram("cart").CreateQueryLinkAsync("1")}"[small.Api.Length..];
            List<OpenStream> streams = [];
            while (streams.Count < 11)
            {
                streams.Add(await OpenStream.OpenAsync(small, link));
                Assert.Equal("value 1", await streams[^1].NextAsync());
            }

            using HttpResponseMessage refused = await small.Http.GetAsync(
                small.Api + link,
                HttpCompletionOption.ResponseHeadersRead
            );
            Assert.Equal(429, (int)refused.StatusCode);
            using OpenStream other = await OpenStream.OpenAsync(small, "/live/cart?expression=2");
            Assert.Equal("value 2", await other.NextAsync());
            streams.ForEach(stream => stream.Dispose());
        });

    [Fact]
    public Task Followers_that_do_not_read_hold_up_neither_results_nor_other_followers() =>
        new TestApplication
        {
            Services = services => services.Configure<IridiumApiOptions>(options => options.MaxBufferedBytes = 8 << 20),
        }.RunAsync(async small =>
        {
            await small.Client.GetProgram("cart").CallAsync<int>("add", ["tea"]);
            var url = new Uri($"{small.Api}/live/cart?expression=items['tea']*'x'*8000000");
            RequestAccount account = small.Client.Context.RequestsOf("default");
            using var socket = new TcpClient { ReceiveBufferSize = 4096 };
            await socket.ConnectAsync(url.Host, url.Port);
            byte[] head = Encoding.ASCII.GetBytes($"GET {url.PathAndQuery} HTTP/1.1\r\nHost: localhost\r\n\r\n");
            await socket.GetStream().WriteAsync(head);
            Assert.True(await Task.Run(() => SpinWait.SpinUntil(() => account.Bytes > 0, TestApplication.Patience)));

            using OpenStream other = await OpenStream.OpenAsync(small, "/live/cart?expression='y'*20000");

            Assert.StartsWith("value", await other.NextAsync());
            using ByteWindow.Claim result = account.Results.Ask(RequestAccount.MaxResultBytes);
            Assert.True(result.Granted.IsCompleted);
        });

    private static async Task<string> SkipToAsync(OpenStream stream, string start)
    {
        string? next;
        do Assert.StartsWith("value", next = await stream.NextAsync());
        while (!next!.StartsWith(start, StringComparison.Ordinal));
        return next;
    }

    private async Task<ProgramHandle> StartDialAsync(string name)
    {
        await app.Client.DeployAsync(name, new ProgramSource(Dial, "dial.py"));
        ProgramHandle dial = app.Client.GetProgram(name);
        await dial.CallAsync<object>("turn", []);
        return dial;
    }

    /// <summary>Reports the delay of each timer once it is set, so that a test never advances too early.</summary>
    private sealed class ObservedTime : FakeTimeProvider
    {
        public Channel<TimeSpan> Timers { get; } = Channel.CreateUnbounded<TimeSpan>();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            ITimer timer = base.CreateTimer(callback, state, dueTime, period);
            Timers.Writer.TryWrite(dueTime);
            return timer;
        }
    }
}
