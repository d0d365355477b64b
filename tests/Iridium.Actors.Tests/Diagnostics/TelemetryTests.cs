using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Iridium.Actors.Engine.Diagnostics;

namespace Iridium.Actors.Tests.Diagnostics;

public sealed class TelemetryTests
{
    [Fact]
    public async Task One_trace_follows_a_call_through_another_program_into_a_host_function()
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Iridium",
            Sample = (ref options) =>
                options.Parent.TraceFlags.HasFlag(ActivityTraceFlags.Recorded)
                    ? ActivitySamplingResult.AllDataAndRecorded
                    : ActivitySamplingResult.None,
        };
        ActivitySource.AddActivityListener(listener);
        await using TestNode node = await TestNode.StartAsync(":memory:", build: iridium =>
            iridium.AddHostFunctions(host =>
                host.Add("trace", () => $"{Activity.Current?.OperationName} {Activity.Current?.TraceId}")
            )
        );
        ProgramHandle front = await node.DeployAsync(
            "front",
            """
            from host import trace
            from iridium import instance
            def ask(): return instance("front", "back").reply()
            def reply(): return trace()
            """
        );

        using (Activity request = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start())
            Assert.Equal($"host.trace {request.TraceId}", await front.Call<string>("ask"));

        Assert.Equal(" ", await front.Call<string>("ask"));
    }

    [Fact]
    public async Task Timers_and_sends_start_traces_that_link_to_their_causes_on_any_node_and_a_replay_adds_nothing()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Iridium",
            // Other tests run in this process, and must stay untraced.
            Sample = (ref options) =>
                options.Parent.TraceFlags.HasFlag(ActivityTraceFlags.Recorded) || options.Links?.Any() == true
                    ? ActivitySamplingResult.AllDataAndRecorded
                    : ActivitySamplingResult.None,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        using var store = new TestStore();
        await using TestNode a = await TestNode.StartAsync(store.Location, "a", build: AddPing),
            b = await TestNode.StartAsync(store.Location, "b", build: AddPing);
        await TestNode.JoinAsync(a, b);
        ProgramHandle relay = await a.DeployAsync(
            "relay",
            """
            import asyncio
            from host import ping
            from iridium import instance, send
            async def begin():
                await asyncio.sleep(0)
                send(later, after=0.001)
            def later(): send(instance("relay", "far").end)
            def end():
                ping()
                raise KeyError()
            """
        );
        ProgramHandle far = a.Client.GetProgram("relay", "far");
        await relay.StartAsync("a");
        await far.StartAsync("b");

        using (new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start())
            await relay.Call("begin");
        Activity Span(string name) => Assert.Single(spans, span => span.DisplayName == name);
        await TestNode.Until(() => spans.Count(span => span.DisplayName is "run relay.later" or "run relay.end") == 2);
        await far.MoveAsync("a");
        Assert.NotEmpty((await far.OpenHistoryAsync()).GetTimeline());

        Assert.Equal(Span("call relay.begin").SpanId, Span("run relay.begin").ParentSpanId);
        foreach (
            (Activity cause, Activity effect) in new[]
            {
                (Span("run relay.begin"), Span("run relay.later")),
                (Span("run relay.later"), Span("run relay.end")),
            }
        )
        {
            Assert.Equal(cause.SpanId, Assert.Single(effect.Links).Context.SpanId);
            Assert.NotEqual(cause.TraceId, effect.TraceId);
        }
        Assert.Equal(Span("run relay.end").SpanId, Span("host.ping").ParentSpanId);
        Assert.Equal(
            ("b", "KeyError"),
            (Span("run relay.end").GetTagItem("iridium.node"), Span("run relay.end").GetTagItem("error.type"))
        );

        static void AddPing(IIridiumBuilder iridium) => iridium.AddHostFunctions(host => host.Add("ping", () => 1));
    }

    [Fact]
    public async Task A_handlers_span_names_its_event_and_links_to_its_publication_by_a_client_or_a_script()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Iridium",
            Sample = (ref options) =>
                options.Links?.Any() == true ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using TestNode node = await TestNode.StartAsync(":memory:");
        await node.DeployAsync(
            "traced",
            """
            from iridium import on, publish
            @on("booked")
            async def first(event): publish("greeted")
            @on("greeted", per="subject")
            def second(event): pass
            """
        );

        using Activity request = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();
        await node.Client.PublishAsync(
            new IridiumEvent("booked")
            {
                Id = "e1",
                Subject = "7",
                TraceParent = "bad",
            }
        );
        await TestNode.Until(() => spans.Count(span => span.DisplayName.StartsWith("run traced.")) == 2);

        Activity first = spans.Single(span => span.DisplayName == "run traced.first");
        Activity second = spans.Single(span => span.DisplayName == "run traced.second");
        Assert.Equal(request.SpanId, Assert.Single(first.Links).Context.SpanId);
        Assert.Equal(first.SpanId, Assert.Single(second.Links).Context.SpanId);
        string[] names = ["messaging.message.id", "messaging.destination.name", "cloudevents.event_subject"];
        Assert.Equal(["e1", "booked", "7"], names.Select(first.GetTagItem));
        Assert.Null(second.GetTagItem("cloudevents.event_subject"));
    }

    [Fact]
    public async Task A_node_discards_the_names_of_tenants_that_do_not_exist()
    {
        await using TestNode node = await TestNode.StartAsync(":memory:");
        await (await node.DeployAsync("counter", Sources.Counter, tenant: "acme")).Call("add", 1);
        (object real, object madeUp) = (node.Services.Tenants["acme"], await node.Services.Tenants.GetAsync("made-up"));

        for (int number = 0; number < 6000; number++)
            _ = node.Services.Tenants[$"t{number}"];

        Assert.Same(real, node.Services.Tenants["acme"]);
        Assert.NotSame(madeUp, node.Services.Tenants["made-up"]);
    }

    [Fact]
    public async Task Calls_are_measured_without_their_keys_and_unknown_names_add_no_series()
    {
        var calls = new ConcurrentQueue<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, subscriber) =>
        {
            if (instrument.Name == "iridium.call.duration")
                subscriber.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>(
            (_, _, tags, _) => calls.Enqueue(string.Join(' ', tags.ToArray().Select(tag => tag.Value)))
        );
        listener.Start();
        await using TestNode node = await TestNode.StartAsync(":memory:");
        await node.DeployAsync("measured", Sources.Counter, tenant: "metered");
        ProgramHandle counter = node.Client.ForTenant("metered").GetProgram("measured", "secret key");
        Telemetry.ForgetNames();

        await counter.Call("add", 1);
        await Assert.ThrowsAsync<Palladium.UncaughtException>(() => counter.Call("fail"));
        await Assert.ThrowsAsync<Palladium.MissingFunctionException>(() => counter.Call("made_up"));

        Assert.Equal(
            [
                "metered measured add",
                "metered measured fail UncaughtException",
                "metered measured _OTHER MissingFunctionException",
            ],
            calls.Where(call => call.StartsWith("metered ", StringComparison.Ordinal))
        );
    }
}
