using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

namespace Iridium.Benchmarks.Automations;

/// <summary>The HTTP API that handlers call. A request's path is the number of its event.</summary>
internal sealed class Receiver : IDisposable
{
    private readonly ConcurrentDictionary<int, TaskCompletionSource<long>> _expected = [];
    private readonly WebApplication _server;
    private int _lastNumber;
    private int _repeats;

    public Receiver()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        _server = builder.Build();
        _server.MapPost("/{number:int}", Receive);
        _server.StartAsync().Wait();
    }

    public string Url => _server.Urls.Single();

    /// <summary>The requests for events that had been handled before.</summary>
    public int Repeats => _repeats;

    /// <summary>Returns the number for a new event, and the timestamp at which its handler will call.</summary>
    public (int Number, Task<long> Arrival) Expect()
    {
        int number = Interlocked.Increment(ref _lastNumber);
        return (number, _expected.GetOrAdd(number, _ => new(TaskCreationOptions.RunContinuationsAsynchronously)).Task);
    }

    public void Dispose() => _server.DisposeAsync().AsTask().Wait();

    private void Receive(int number)
    {
        if (_expected.TryRemove(number, out TaskCompletionSource<long>? arrival))
            arrival.SetResult(Stopwatch.GetTimestamp());
        else
            Interlocked.Increment(ref _repeats);
    }
}
