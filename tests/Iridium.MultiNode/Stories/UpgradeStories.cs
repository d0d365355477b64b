using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Iridium.Actors;
using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>
/// Iridium itself is upgraded, one node at a time. <c>scripts/dev/upgrade-test</c> runs this with an earlier build in
/// <c>IRIDIUM_BASELINE</c>.
/// </summary>
[Trait("Category", "Long"), Trait("Category", "PostgreSQL"), Trait("Category", "Upgrade")]
public sealed class UpgradeStories(ITestOutputHelper output) : StoreStories(output)
{
    private const int Clients = 4;

    private const string Current = "iridium";

    /// <summary>Each instance waits, with a schedule and a suspended coroutine, until the story ends.</summary>
    private const string Order = """
        import asyncio, kv, time
        from iridium import schedule
        released = asyncio.Event()
        ticks = []

        async def place(number):
            schedule(_tick, every=2)
            kv.set(f"order-{number}", number)
            await asyncio.wait_for(released.wait(), timeout=3600)
            return kv.get(f"order-{number}")

        def _tick():
            ticks.append(time.time())

        def release():
            released.set()

        def silence():
            return time.time() - ticks[-1] if ticks else 3600
        """;

    /// <summary>Each subject keeps the numbers of its events. An overlap would append them out of order.</summary>
    private const string Desk = """
        import asyncio
        from iridium import on
        numbers = []

        @on("ticket.updated", per="subject", serial=True)
        async def sync(event):
            await asyncio.sleep(0.02 * (event.data % 3))
            numbers.append(event.data)

        def handled():
            return numbers
        """;

    private static readonly string Baseline = System.Environment.GetEnvironmentVariable("IRIDIUM_BASELINE") ?? Current;

    private readonly (NodeProcess Process, NodeApi Api)[] _nodes = new (NodeProcess, NodeApi)[3];
    private readonly ConcurrentDictionary<string, (double Seconds, string Story)> _longestPauses = [];
    private volatile string _phase = "";
    private volatile string _step = "";
    private readonly int[] _published = new int[Clients];
    private int _orders;
    private int _transfers;

    private protected override string PassivateAfter => "5s";

    private protected override string Settings => "iridium.modules.kv = on";

    private NodeApi Api => _nodes[0].Api;

    [Fact]
    public async Task Three_nodes_roll_forward_back_and_forward_again_and_nothing_is_lost_or_repeated()
    {
        // The baseline creates the tables, and the first new node migrates them under load.
        await StartServer(createsTables: false);
        for (int node = 0; node < _nodes.Length; node++)
            await StartAs(node, Baseline);
        await Api.Deploy("account", Bank.Account);
        await Api.Deploy("order", Order);
        for (int key = 0; key < Bank.Accounts; key++)
            await Api.Call<object>($"account/{key}", "ping");

        using var stop = new CancellationTokenSource();
        var subscribed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task[] clients =
        [
            .. Enumerable.Range(0, Clients).Select(client => TransferRepeatedly(client, stop.Token)),
            .. Enumerable.Range(0, Clients).Select(client => PublishRepeatedly(client, subscribed.Task, stop.Token)),
        ];
        try
        {
            // Before the stop, a client ends only by failing.
            await await Task.WhenAny([RollThreeTimes(subscribed), .. clients]);
        }
        finally
        {
            await stop.CancelAsync();
        }
        await Task.WhenAll(clients);

        Assert.Equal(Enumerable.Range(1, _transfers), await Bank.CheckBooks(Api, migrations: 0));
        await FinishOrders();
        await CheckEvents();
        Assert.Equal(2, await Api.Call<int>("late", "add", 1));
        await AssertNoneIsQuarantined();
        Output.WriteLine(
            $"{_transfers} transfers, {_published.Sum()} events and {_orders} waiting orders each ran once."
        );
        foreach ((string phase, var pause) in _longestPauses.Where(one => one.Key != "").OrderBy(one => one.Key))
            Output.WriteLine($"The longest pause of a call, {phase}: {pause.Seconds:0.00} s ({pause.Story})");
    }

    private async Task RollThreeTimes(TaskCompletionSource subscribed)
    {
        await Roll("1. forward", from: Baseline, to: Current);
        await Api.Deploy("late", Services.Counter);
        Assert.Equal(1, await Api.Call<int>("late", "add", 1));
        await Api.Deploy("desk", Desk);
        subscribed.SetResult();
        await Wait.Until("events are handled", () => Api.Call<int[]>("desk/0", "handled"), all => all.Length >= 10);

        await Roll("2. back", from: Current, to: Baseline);
        // What the new release has deployed may need that release.
        Reply late = await Api.Send(HttpMethod.Post, "call/late/add?timeout=5s", (int[])[0]);
        Assert.True(late.IsSuccess || late.Body.Contains("needs a newer release"), $"{late}");

        await Roll("3. forward again", from: Baseline, to: Current);
    }

    private async Task Roll(string phase, string from, string to)
    {
        for (int node = 0; node < _nodes.Length; node++)
        {
            _step = $"node{node + 1} opens an order";
            await OpenOrder(_nodes[node].Api);
            _phase = phase;
            _step = $"node{node + 1} stops";
            await _nodes[node].Process.Send("TERM");
            Assert.Equal(0, await _nodes[node].Process.Exits());
            await StartAs(node, to);
            if (node == 1)
                await CrashLastNode(phase, from);
            await AssertNoneIsQuarantined();
        }
    }

    /// <summary>A crash leaves no snapshots, so each release must replay journals that the other has written.</summary>
    private async Task CrashLastNode(string phase, string tool)
    {
        await Api.Move("account/0", "node3");
        await Api.Call<object>("account/0", "ping");
        _phase = $"{phase}, after kill -9 in the mixed cluster";
        _step = "node3 is killed";
        await _nodes[2].Process.Kill();
        await StartAs(2, tool);
    }

    private async Task StartAs(int node, string tool)
    {
        Tool = tool;
        _step = $"node{node + 1} starts";
        _nodes[node] = await StartDaemon($"node{node + 1}", Server.Owner);
        int started = _nodes.Count(one => one.Process is not null);
        foreach ((NodeProcess process, NodeApi api) in _nodes[..started])
            await Wait.Until($"{process.Name} sees all members", api.CountMembersUp, up => up == started);
    }

    private async Task AssertNoneIsQuarantined() =>
        Assert.Equal(0, await Server.ScalarAsync("SELECT COUNT(*) FROM iridium_program WHERE status = 'faulted'"));

    /// <summary>Starts a workflow that makes a host call, waits, and makes another.</summary>
    private async Task OpenOrder(NodeApi api)
    {
        int number = _orders++;
        await api.Retry(HttpMethod.Post, $"send/order/{number}/place", (int[])[number], "place");
    }

    private async Task FinishOrders()
    {
        for (int number = 0; number < _orders; number++)
        {
            string order = $"order/{number}";
            await Wait.Until(
                $"the schedule of {order} fires",
                () => Api.Call<double>(order, "silence"),
                seconds => seconds < 2
            );
            await Api.Call<object>(order, "release");
            Assert.Equal(
                number,
                (await Api.Retry(HttpMethod.Post, $"call/{order}/place", (int[])[number], "place")).GetInt32()
            );
        }
    }

    private async Task CheckEvents()
    {
        for (int subject = 0; subject < Clients; subject++)
        {
            int[] handled = await Wait.Until(
                $"desk/{subject} has its last event",
                () => Api.Call<int[]>($"desk/{subject}", "handled"),
                numbers => numbers.Contains(_published[subject])
            );
            Assert.Equal(Enumerable.Range(1, _published[subject]), handled);
        }
        Assert.Empty((await Api.Get("events?waiting=true")).GetProperty("items").EnumerateArray());
    }

    /// <summary>
    /// Publishes the events of one subject, each until a node has acknowledged it. The baseline may have no such route,
    /// so a publisher waits while all nodes run that.
    /// </summary>
    private async Task PublishRepeatedly(int subject, Task subscribed, CancellationToken stop)
    {
        await subscribed.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        bool isInDoubt = false;
        for (int attempts = subject; !stop.IsCancellationRequested || isInDoubt; attempts++)
        {
            int number = _published[subject] + 1;
            var body = new
            {
                type = "ticket.updated",
                id = $"{subject}-{number}",
                subject = $"{subject}",
                data = number,
            };
            Reply reply = await _nodes[attempts % _nodes.Length].Api.Send(HttpMethod.Post, "events", body);
            bool isUnknown = reply.Status is HttpStatusCode.NotFound or HttpStatusCode.MethodNotAllowed;
            Assert.True(reply.IsSuccess || reply.IsTransient || isUnknown, $"event {body.id}: {reply}");
            // A publisher ends only on an acknowledgement, unless a failed story has taken the nodes away.
            isInDoubt = !reply.IsSuccess && !(stop.IsCancellationRequested && (isUnknown || reply.Status == 0));
            if (reply.IsSuccess)
                _published[subject] = number;
            await pace.WaitForNextTickAsync(CancellationToken.None);
        }
    }

    /// <summary>Starts one transfer after another. A failed attempt goes to the next node at once.</summary>
    private async Task TransferRepeatedly(int client, CancellationToken stop)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (
            int attempts = client;
            !stop.IsCancellationRequested;
            await pace.WaitForNextTickAsync(CancellationToken.None)
        )
        {
            int number = Interlocked.Increment(ref _transfers);
            object[] arguments = [number, $"{number / Bank.Accounts % Bank.Accounts}"];
            string path = $"call/account/{number % Bank.Accounts}/transfer?timeout=10s";
            long began = Stopwatch.GetTimestamp();
            List<string> story = [$"began while {_step}"];
            Reply reply = await Wait.Until($"transfer {number} has a result", TryTwoNodes, reply => !reply.IsTransient);
            (double Seconds, string) pause = (Stopwatch.GetElapsedTime(began).TotalSeconds, string.Join("; ", story));
            _longestPauses.AddOrUpdate(_phase, pause, (_, longest) =>
                pause.Seconds > longest.Seconds ? pause : longest
            );
            Assert.True(reply.IsSuccess, $"transfer {number}: {reply}");
            Assert.Equal(number % 5 != 0, reply.Json.GetBoolean());

            async Task<Reply> TryTwoNodes() =>
                await Attempt() is { IsTransient: false } first ? first : await Attempt();

            async Task<Reply> Attempt()
            {
                int node = ++attempts % _nodes.Length;
                Reply answer = await _nodes[node].Api.Send(HttpMethod.Post, path, arguments, $"{number}");
                story.Add(
                    $"{(int)answer.Status} from node{node + 1} at {Stopwatch.GetElapsedTime(began).TotalSeconds:0.00} s"
                );
                return answer;
            }
        }
    }
}
