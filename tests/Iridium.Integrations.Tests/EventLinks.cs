using System.Diagnostics;

namespace Iridium.Tests;

/// <summary>Waits for the span of a handler that links to a trace. Other tests of the process stay untraced.</summary>
internal sealed class EventLinks : IDisposable
{
    private readonly TaskCompletionSource<Activity> _found = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ActivityListener _listener;

    public EventLinks()
    {
        _listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Iridium",
            Sample = (ref options) =>
                options.Links?.Any(IsOwn) == true
                    ? ActivitySamplingResult.AllDataAndRecorded
                    : ActivitySamplingResult.None,
            ActivityStopped = span => _ = span.Links.Any(IsOwn) && _found.TrySetResult(span),
        };
        ActivitySource.AddActivityListener(_listener);
    }

    public string TraceParent { get; } = $"00-{ActivityTraceId.CreateRandom()}-{ActivitySpanId.CreateRandom()}-01";

    public async Task<object?> EventTypeAsync() =>
        (await _found.Task.WaitAsync(TimeSpan.FromMinutes(1))).GetTagItem("cloudevents.event_type");

    public void Dispose() => _listener.Dispose();

    private bool IsOwn(ActivityLink link) => TraceParent.Contains($"{link.Context.TraceId}");
}
