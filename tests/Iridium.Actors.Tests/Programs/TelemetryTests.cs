using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Iridium.Actors.Tests.Programs;

public sealed class TelemetryTests
{
    [Fact]
    public async Task One_trace_follows_a_call_through_another_program_into_a_host_function()
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Iridium",
            Sample = (ref options) => options.Parent.TraceFlags == ActivityTraceFlags.Recorded ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
        };
        ActivitySource.AddActivityListener(listener);
        await using TestNode node = await TestNode.StartAsync(":memory:", build: iridium => iridium.AddHostFunctions(
            host => host.Add("trace", () => $"{Activity.Current?.OperationName} {Activity.Current?.TraceId}")));
        IProgramHandle front = await node.DeployAsync("front", """
            from host import trace
            from iridium import instance
            def ask(): return instance("front", "back").answer()
            def answer(): return trace()
            """);

        using (Activity request = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start())
            Assert.Equal($"host.trace {request.TraceId}", await front.Call<string>("ask"));

        Assert.Equal(" ", await front.Call<string>("ask"));
    }

    [Fact]
    public async Task Calls_are_measured_without_their_keys_and_unknown_names_add_no_series()
    {
        var calls = new ConcurrentQueue<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, subscriber) =>
        {
            if (instrument.Name == "iridium.call.duration") subscriber.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, _, tags, _) => calls.Enqueue(string.Join(' ', tags.ToArray().Select(tag => tag.Value))));
        listener.Start();
        await using TestNode node = await TestNode.StartAsync(":memory:");
        await node.DeployAsync("measured", Sources.Counter, tenant: "metered");
        IProgramHandle counter = node.Client.ForTenant("metered").GetProgram("measured", "secret key");

        await counter.Call("add", 1);
        await Assert.ThrowsAsync<Palladium.UncaughtException>(() => counter.Call("fail"));
        await Assert.ThrowsAsync<Palladium.MissingFunctionException>(() => counter.Call("made_up"));

        Assert.Equal(
            ["metered measured add", "metered measured fail UncaughtException", "metered measured _OTHER MissingFunctionException"],
            calls.Where(call => call.StartsWith("metered ", StringComparison.Ordinal)));
    }
}
