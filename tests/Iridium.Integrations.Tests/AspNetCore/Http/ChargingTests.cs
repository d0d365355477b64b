using System.IO.Pipelines;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Tenants;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.AspNetCore.Tests.Http;

public sealed class ChargingTests
{
    [Fact]
    public Task Responses_that_wait_are_charged_to_their_tenant_and_its_further_streams_get_429() =>
        new TestApplication
        {
            Services = services => services.Configure<IridiumApiOptions>(options => options.MaxBufferedBytes = 2 << 20),
        }.RunAsync(async app =>
        {
            IridiumClient other = app.Client.ForTenant("other");
            await other.DeployAsync("cart", new ProgramSource("def echo(): pass", "cart.py"));
            await other.GetProgram("cart").CallAsync<object>("echo", []);
            (await app.SendAsync("POST /call/cart/echo")).Is(200);
            var access = new IridiumAccess(app.Application.Services);
            Pipe[] clients = [.. Enumerable.Range(0, 4).Select(_ => new Pipe(new(null, null, null, 1, 1)))];

            Task[] stalled = [.. clients.Select(client => RespondAsync(access, client))];

            Assert.Equal(3 * (224 << 10), (await UsageAsync(app)).BufferedBytes);
            Assert.Equal("MaxBufferedBytes", (await app.SendAsync("GET /programs/cart/-/output")).Is(429)["limit"]);
            (await app.SendAsync("GET /programs/cart/-/output", null, "Iridium-Tenant: other")).Is(200);
            Array.ForEach(clients, client => client.Reader.Complete());
            await Task.WhenAll(stalled).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Assert.Equal(0, (await UsageAsync(app)).BufferedBytes);
            (await app.SendAsync("GET /programs/cart/-/output")).Is(200);
        });

    [Fact]
    public Task A_large_result_waits_in_its_program_while_earlier_ones_are_not_read() =>
        new TestApplication().RunAsync(async app =>
        {
            await app.Client.DeployAsync("large", new ProgramSource("def get(): return 'x' * 300_000", "large.py"));
            var client = new Pipe(new(null, null, null, 1, 1));
            Task stalled = RespondAsync(
                new IridiumAccess(app.Application.Services),
                client,
                RequestAccount.MaxResultBytes
            );

            Task<Reply> call = app.SendAsync("POST /call/large/get");

            await UntilAsync(() => NodeOf(app).RequestsOf("default").Results.HasWaiting);
            await client.Reader.CompleteAsync();
            await stalled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Assert.Equal(300_002, (await call).Is(200).Text.Length);
        });

    [Fact]
    public Task A_client_that_does_not_read_is_cut_off_when_other_results_wait_for_its_room()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        return new TestApplication { Services = services => services.AddSingleton<TimeProvider>(time) }.RunAsync(
            async app =>
            {
                RequestAccount account = NodeOf(app).RequestsOf("default");
                var client = new Pipe(new(null, null, null, 1, 1));
                Task stalled = RespondAsync(
                    new IridiumAccess(app.Application.Services),
                    client,
                    RequestAccount.MaxResultBytes
                );
                using ByteWindow.Claim other = account.Results.Ask(1);

                time.Advance(TimeSpan.FromSeconds(5));

                await other.Granted.WaitAsync(TestApplication.Patience);
                await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stalled);
                Assert.Equal(1, account.Usage.Rejected);
            }
        );
    }

    [Fact]
    public Task Requests_whose_clients_leave_at_once_are_cancelled_in_turns() =>
        new TestApplication().RunAsync(async app =>
        {
            using var left = new CancellationTokenSource();
            var context = new DefaultHttpContext
            {
                RequestAborted = left.Token,
                RequestServices = app.Application.Services,
            };
            Task waiting = context.AdmitToIridiumAsync("default", 1, () =>
            {
                RequestMeter.Current!.ReleasePermit();
                return Task.Delay(Timeout.Infinite, context.RequestAborted);
            });
            using (var busy = new BusyTenant(NodeOf(app)))
            {
                await left.CancelAsync();

                Assert.Equal(1, busy.Waiting);
                Assert.False(waiting.IsCompleted);
            }
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.WaitAsync(TestApplication.Patience));
        });

    [Fact]
    public Task A_call_that_has_waited_for_its_program_continues_with_a_permit() =>
        new TestApplication().RunAsync(async app =>
        {
            const string Gate = """
                from iridium import until
                waiting = is_open = False
                async def wait():
                    global waiting
                    waiting = True
                    await until(lambda: is_open)
                async def arrival():
                    await until(lambda: waiting)
                def open():
                    global is_open
                    is_open = True
                """;
            await app.Client.DeployAsync("gate", new ProgramSource(Gate, "gate.py"));
            RequestAccount account = NodeOf(app).RequestsOf("default");
            Task<Reply> call = app.SendAsync("POST /call/gate/wait");
            await UntilAsync(() => account.Usage.Count == 1);
            await app.Client.GetProgram("gate").CallAsync<object>("arrival", []);
            await UntilAsync(() => account.Party.Load == 0);
            using (var busy = new BusyTenant(NodeOf(app)))
            {
                await app.Client.GetProgram("gate").CallAsync<object>("open", []);

                await UntilAsync(() => busy.Waiting == 1);
                Assert.False(call.IsCompleted);
            }
            (await call).Is(200);
        });

    [Fact]
    public Task A_request_that_meets_a_limit_after_its_admission_keeps_a_permit_too() =>
        new TestApplication
        {
            Services = services => services.Configure<IridiumApiOptions>(options => options.MaxBodyBytes = 1024),
        }.RunAsync(async app =>
        {
            RequestAccount account = NodeOf(app).RequestsOf("default");

            (await app.SendAsync("POST /call/cart/add", $"[\"{new string('x', 2000)}\"]")).Is(413);

            await UntilAsync(() => account.InFlight == 0);
            Assert.Equal(1, account.Party.Load);
        });

    [Theory]
    [InlineData(401, null)]
    [InlineData(403, "acme")]
    public Task A_rejection_waits_for_a_permit_of_its_sender(int status, string? tenant) =>
        new TestApplication { Services = services => services.AddAuthentication().AddIridiumTokens() }.RunAsync(
            async app =>
            {
                var tokens = app.Application.Services.GetRequiredService<IIridiumTokens>();
                IssuedToken token = await tokens.CreateAsync("reader", IridiumRoles.Read, tenant: "acme");
                RequestBudget budget = NodeOf(app).Requests;
                RequestPermits.Party party = tenant is null
                    ? budget.Anonymous.Party
                    : NodeOf(app).RequestsOf(tenant).Party;

                (
                    await app.SendAsync(
                        "GET /tokens",
                        null,
                        $"Authorization: Bearer {(tenant is null ? "wrong" : token.Secret)}"
                    )
                ).Is(status);

                // A permit expires only when another request looks at it.
                Assert.Equal(1, party.Load);
            }
        );

    [Fact]
    public Task A_list_is_charged_for_its_time_and_its_reads() =>
        new TestApplication().RunAsync(async app =>
        {
            RequestUsage before = await UsageAsync(app);
            Assert.Equal(new RequestUsage { StoreSeconds = before.StoreSeconds }, before);

            (await app.SendAsync("GET /programs")).Is(200);

            RequestUsage after = await UsageAsync(app);
            Assert.True(after is { Count: 1, CpuSeconds: > 0, Rejected: 0 });
            Assert.True(after.StoreSeconds > before.StoreSeconds);
        });

    private static ClientContext NodeOf(TestApplication app) =>
        app.Application.Services.GetRequiredService<ClientContext>();

    private static async Task UntilAsync(Func<bool> condition) =>
        Assert.True(await Task.Run(() => SpinWait.SpinUntil(condition, TestApplication.Patience)));

    private static async Task<RequestUsage> UsageAsync(TestApplication app) =>
        (await app.Application.Services.GetRequiredService<IIridiumTenants>().GetAsync("default"))!.Requests;

    /// <summary>Writes a response to a client that does not read.</summary>
    private static Task RespondAsync(IridiumAccess access, Pipe client, int bytes = 100)
    {
        var context = new DefaultHttpContext { Response = { Body = client.Writer.AsStream() } };
        context.Features.Set<IHttpRequestLifetimeFeature>(new Connection(client));
        return access.AdmitAsync(
            context,
            "default",
            1,
            () => context.Response.Body.WriteAsync(new byte[bytes]).AsTask(),
            isCostly: true
        );
    }

    private sealed class Connection(Pipe client) : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get; set; }

        public void Abort() => client.Reader.Complete();
    }

    private sealed class Computing : RequestMeter
    {
        public Computing() => IsOnThread = true;

        public override Task TakePermitAsync() => Task.CompletedTask;

        public override void ReleasePermit() { }

        protected override void Charge(TimeSpan used) { }
    }

    /// <summary>Takes all permits of the default tenant, as requests that are computing do.</summary>
    private sealed class BusyTenant : IDisposable
    {
        private readonly ClientContext _node;
        private readonly List<RequestPermits.Permit> _permits = [];

        public BusyTenant(ClientContext node)
        {
            _node = node;
            var computing = new Computing();
            do _permits.Add(new RequestPermits.Permit(node.RequestsOf("default").Party, computing));
            while (node.Requests.Permits.StartAsync(_permits[^1]).IsCompleted);
        }

        /// <summary>The requests that wait, apart from its own last one.</summary>
        public int Waiting => _node.Requests.Permits.WaitingOf(_node.RequestsOf("default").Party) - 1;

        public void Dispose() => _permits.ForEach(_node.Requests.Permits.End);
    }
}
