using System.Net;
using System.Text;
using Iridium.AspNetCore.Tests.Access;
using Iridium.Client.Http;
using Microsoft.Extensions.Options;

namespace Iridium.Client.Tests;

/// <summary>The HTTP client, with a real node behind a network that fails as each test says.</summary>
public sealed class HttpClientRetryTests(SecuredApplication node) : IClassFixture<SecuredApplication>
{
    private readonly SkippingTime _time = new();
    private readonly List<Uri> _requests = [];

    /// <summary>What becomes of one request. It gets the function that passes the request to the node.</summary>
    private delegate Task<HttpResponseMessage> Fault(Func<Task<HttpResponseMessage>> deliver);

    private static Fault Refused => _ => throw new HttpRequestException(HttpRequestError.ConnectionError, "refused");

    private static Fault ReplyLost =>
        async deliver =>
        {
            (await deliver()).Dispose();
            throw new HttpRequestException(HttpRequestError.ResponseEnded, "The node has died.");
        };

    private static Fault BadGateway => _ => Task.FromResult(new HttpResponseMessage(HttpStatusCode.BadGateway));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_call_whose_reply_is_lost_is_repeated_on_the_next_node_and_runs_once(bool sends)
    {
        IIridiumClient client = Connect([ReplyLost, Refused, BadGateway]);
        IProgramHandle cart = client.GetProgram("cart", $"lost-{sends}");

        int count = sends
            ? await client.GetResultAsync<int>(await cart.SendAsync("add", ["tea"]))
            : await cart.CallAsync<int>("add", ["tea"]);

        Assert.Equal((1, 1), (count, await cart.QueryAsync<int>("items['tea']")));
        Assert.Equal(["a", "b", "a", "b", "b"], _requests.Take(5).Select(url => url.Host));
    }

    [Theory]
    [InlineData(429, "overloaded", typeof(QuotaExceededException))]
    [InlineData(503, "unavailable", typeof(NodeUnavailableException))]
    public async Task It_waits_as_long_as_the_node_asks_if_it_has_the_time(int status, string code, Type exception)
    {
        await Connect([Busy(status, code, 20)]).GetProgram("cart", "busy").CallAsync<int>("add", ["tea"]);
        Assert.InRange(_time.Skipped.TotalSeconds, 20, 21);

        IProgramHandle cart = Connect([Busy(status, code, 40)]).GetProgram("cart", "busy");
        await Assert.ThrowsAsync(exception, () => cart.CallAsync<int>("add", ["tea"]));
        Assert.InRange(_time.Skipped.TotalSeconds, 20, 21);
    }

    [Fact]
    public async Task Without_a_node_it_says_that_nothing_has_run()
    {
        IProgramHandle cart = Connect(Enumerable.Repeat(Refused, 1000)).GetProgram("cart");

        await Assert.ThrowsAsync<NodeUnavailableException>(() => cart.CallAsync<int>("add", ["tea"]));

        Assert.InRange(_time.Skipped.TotalSeconds, 28, 30);
    }

    [Theory]
    [InlineData(0, "")]
    [InlineData(401, "unauthorized")]
    [InlineData(403, "tenant-suspended")]
    [InlineData(429, "overloaded")]
    [InlineData(503, "unavailable")]
    public async Task After_a_lost_reply_it_never_says_that_nothing_has_run(int status, string code)
    {
        IEnumerable<Fault> later = Enumerable.Repeat(status == 0 ? Refused : Busy(status, code, 1), 1000);
        IProgramHandle cart = Connect([ReplyLost, .. later]).GetProgram("cart", $"unknown-{status}");

        var unknown = await Assert.ThrowsAsync<CallTimeoutException>(() => cart.CallAsync<int>("add", ["tea"]));

        Assert.Equal(1, await node.Client.GetResultAsync<int>(unknown.CallId));
    }

    [Fact]
    public async Task A_quota_for_which_waiting_does_not_help_is_not_awaited()
    {
        Fault full = Answer(429, ProblemTable.ToProblem(new QuotaExceededException("Too many programs."), false)!, 60);
        var patient = new CallOptions { Timeout = TimeSpan.FromHours(1) };

        await Assert.ThrowsAsync<QuotaExceededException>(() =>
            Connect([full]).GetProgram("cart", "full").CallAsync<int>("add", ["tea"], patient)
        );
    }

    /// <summary>A node cannot say whether a call has completed while its program is stalled.</summary>
    [Fact]
    public async Task The_wait_for_a_result_has_no_time_limit()
    {
        CallId sent = await Connect([]).GetProgram("cart", "stalled").SendAsync("add", ["tea"]);

        Assert.Equal(1, await Connect(Enumerable.Repeat(Busy(504, "timeout", 10), 10)).GetResultAsync<int>(sent));
    }

    [Theory]
    [InlineData(400, """ "cause": "InvalidScript" """)]
    [InlineData(422, """ "cause": "OfANewerRelease" """)]
    [InlineData(422, """ "cause": "Limit", "exception": {"type": ""} """)]
    [InlineData(504, """ "cause": "CallTimeout", "callId": "?" """)]
    public async Task A_problem_that_cannot_be_read_keeps_its_status_and_its_text(int status, string rest)
    {
        string json = $$"""{"type": "{{Problem.TypePrefix}}x", "status": {{status}}, "detail": "Why.", {{rest}}}""";
        IProgramHandle cart = Connect(Enumerable.Repeat(Answer(status, JsonElement.Parse(json), 40), 2))
            .GetProgram("cart");

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => cart.QueryAsync<int>("1"));

        Assert.Equal(((HttpStatusCode)status, "Why."), (failure.StatusCode, failure.Message));
    }

    [Theory]
    [InlineData(""" "reason": "ofANewerRelease" """)]
    [InlineData(""" "plan": 7 """)]
    public async Task A_rejection_with_details_of_a_newer_release_is_a_rejection_with_its_text(string rest)
    {
        string json = $$"""{"type": "{{Problem.TypePrefix}}x", "status": 409, "detail": "Why.", {{rest}}}""";
        IProgramHandle cart = Connect([Answer(409, JsonElement.Parse(json), 40)]).GetProgram("cart");

        var failure = await Assert.ThrowsAsync<ProgramRejectedException>(() => cart.QueryAsync<int>("1"));

        Assert.Equal("Why.", failure.Message);
    }

    [Fact]
    public async Task A_deploy_is_repeated_only_if_it_has_not_arrived()
    {
        var source = new ProgramSource("x = 1", "once.py");

        await Assert.ThrowsAsync<IridiumTimeoutException>(() =>
            Connect([Refused, ReplyLost]).DeployAsync("once", source)
        );

        Assert.Equal(2, _requests.Count);
    }

    [Fact]
    public async Task Cancelling_ends_the_retries()
    {
        using var cancellation = new CancellationTokenSource();
        Fault cancel = async deliver =>
        {
            await cancellation.CancelAsync();
            return await Refused(deliver);
        };
        IProgramHandle cart = Connect([Refused, cancel]).GetProgram("cart");

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            cart.CallAsync<int>("add", ["tea"], null, cancellation.Token)
        );

        Assert.Equal(2, _requests.Count);
    }

    [Fact]
    public async Task A_token_opens_only_its_own_tenant_and_roles()
    {
        IIridiumTokens tokens = node.Application.Services.GetRequiredService<IIridiumTokens>();
        IssuedToken caller = await tokens.CreateAsync("web", IridiumRoles.Call, ProgramId.DefaultTenant);
        IIridiumClient client = Connect([], caller.Secret);

        Assert.Equal(1, await client.GetProgram("cart", "own").CallAsync<int>("add", ["tea"]));
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => client.GetProgram("cart").QueryAsync<int>("1"));
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() =>
            client.ForTenant("other").GetProgram("cart").SendAsync("add", [])
        );
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() =>
            Connect([], "wrong").GetProgram("cart").SendAsync("add", [])
        );
    }

    [Fact]
    public async Task A_wrong_address_is_explained_and_not_retried()
    {
        Fault page = _ => Task.FromResult(new HttpResponseMessage(HttpStatusCode.NotFound));
        var services = new ServiceCollection();
        services.AddIridiumClient(options => options.Addresses.Add(new Uri("ftp://a")));

        var wrong = await Assert.ThrowsAsync<HttpRequestException>(() =>
            Connect([page]).GetProgram("cart").SendAsync("add", [])
        );

        Assert.Contains("MapIridiumApi()", wrong.Message);
        Assert.Throws<OptionsValidationException>(() => services.BuildServiceProvider().GetService<IIridiumClient>());
    }

    [Theory]
    [InlineData(HttpStatusCode.OK, "{}")]
    [InlineData(HttpStatusCode.OK, "null")]
    [InlineData(HttpStatusCode.NoContent, "")]
    public async Task A_success_that_is_not_from_the_API_is_explained(HttpStatusCode status, string body)
    {
        Fault other = _ => Task.FromResult(new HttpResponseMessage(status) { Content = new StringContent(body) });
        IIridiumClient client = Connect(Enumerable.Repeat(other, 3));

        await Assert.ThrowsAsync<HttpRequestException>(() => client.CancelAsync(new CallId("cart", "k")));
        await Assert.ThrowsAsync<HttpRequestException>(() => client.GetProgram("cart").SendAsync("add", []));
        await Assert.ThrowsAsync<HttpRequestException>(() => client.DeployAsync("cart", new("x = 1", "x.py")));
    }

    [Fact]
    public async Task A_response_beyond_the_limit_is_neither_read_nor_requested_again()
    {
        var large = new HttpResponseMessage { Content = new StreamContent(new MemoryStream("1"u8.ToArray())) };
        large.Content.Headers.ContentLength = 1 << 29;

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() =>
            Connect([_ => Task.FromResult(large)]).GetProgram("cart").QueryAsync<int>("1")
        );

        Assert.Equal(HttpRequestError.ConfigurationLimitExceeded, failure.HttpRequestError);
    }

    [Fact]
    public void Each_exception_of_the_client_has_its_own_row_in_the_table()
    {
        IEnumerable<Type> exceptions = typeof(IIridiumClient)
            .Assembly.GetExportedTypes()
            .Concat(typeof(CallId).Assembly.GetExportedTypes())
            .Where(type => type.IsAssignableTo(typeof(Exception)) && !type.IsAbstract);
        Problem problem = Problem.Of(500, "any", "") with
        {
            Errors = [],
            Exception = new ProgramError("FuelLimit", "", null),
            CallId = new CallId("cart", "k").ToString(),
        };

        Assert.All(exceptions, type =>
            Assert.IsType(type, ProblemTable.ToException(problem with { Cause = type.Name.Replace("Exception", "") }))
        );
    }

    private static Fault Busy(int status, string code, int seconds) =>
        Answer(status, Problem.Of(status, code, "Later.") with { RetryAfter = TimeSpan.FromSeconds(seconds) }, seconds);

    private static Fault Answer(int status, object problem, int seconds) =>
        _ =>
        {
            string json = JsonSerializer.Serialize(problem, JsonSerializerOptions.Web);
            var response = new HttpResponseMessage((HttpStatusCode)status)
            {
                Content = new StringContent(json, Encoding.UTF8, "application/problem+json"),
            };
            response.Headers.RetryAfter = new(TimeSpan.FromSeconds(seconds));
            return Task.FromResult(response);
        };

    /// <summary>Returns a client of the nodes a and b, which are both the real one after the faults.</summary>
    private IIridiumClient Connect(IEnumerable<Fault> faults, string? token = null)
    {
        IServiceCollection services = new ServiceCollection().AddSingleton<TimeProvider>(_time);
        services
            .AddIridiumClient(options =>
            {
                options.Addresses.Add(new Uri("http://a/iridium"));
                options.Addresses.Add(new Uri("http://b/iridium"));
                options.Token = token ?? node.Admin.Split(' ')[^1];
            })
            .AddHttpMessageHandler(() => new Network(new Uri(node.Api), new Queue<Fault>(faults), _requests));
        return services.BuildServiceProvider().GetRequiredService<IIridiumClient>();
    }

    private sealed class Network(Uri node, Queue<Fault> faults, List<Uri> requests) : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            requests.Add(request.RequestUri!);
            request.RequestUri = new Uri(node, request.RequestUri!.PathAndQuery);
            return faults.TryDequeue(out Fault? fault) ? fault(Deliver) : Deliver();

            Task<HttpResponseMessage> Deliver() => base.SendAsync(request, cancellationToken);
        }
    }

    /// <summary>A clock that moves only by the pauses that it skips.</summary>
    private sealed class SkippingTime : TimeProvider
    {
        public TimeSpan Skipped { get; private set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Skipped.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Skipped += dueTime;
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
