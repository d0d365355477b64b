using System.Collections.Concurrent;
using System.Globalization;
using Iridium.Actors;
using Iridium.Actors.Engine.Activations;

namespace Iridium.Benchmarks.Durable;

/// <summary>How late the timers of passivated instances fire when all are due at one instant.</summary>
internal sealed class TimersBenchmark : IBenchmark
{
    private const string Alarm = """
        import time
        from iridium import send

        def schedule(due): send(fire, after=due - time.time())

        def fire(): print(time.time())
        """;

    // Longer than the scheduler reads ahead, so that it finds the instances in the store.
    private static readonly TimeSpan MinPassivated = TimeSpan.FromSeconds(5);

    public string Verb => "timers";

    public string Summary => "how late 2,000 passivated instances are when their timers are due at one instant";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        int count = options.Scaled(2000);
        var firings = new Firings(count);
        using var active = new ActivePrograms();
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(
            iridium =>
                (iridium.Store.Location, iridium.Node.PassivateAfter) = (store.Location, TimeSpan.FromSeconds(1)),
            output: firings
        );
        node.Client.DeployAsync("alarm", new ProgramSource(Alarm, "alarm.py")).Wait();
        DateTimeOffset due = DateTimeOffset.UtcNow + TimeSpan.FromSeconds(15) + (count * TimeSpan.FromMilliseconds(5));
        Parallel
            .ForAsync(
                0,
                count,
                new ParallelOptions { MaxDegreeOfParallelism = 64 },
                async (number, cancellationToken) =>
                    await node
                        .Client.GetProgram("alarm", $"{number}")
                        .CallAsync<object?>(
                            "schedule",
                            [due.ToUnixTimeMilliseconds() / 1000.0],
                            cancellationToken: cancellationToken
                        )
            )
            .Wait();
        if (due - MinPassivated - DateTimeOffset.UtcNow is not { Ticks: > 0 } left || !active.WhenNone().Wait(left))
            throw new InvalidOperationException("The instances were not passivated in time. Use a smaller scale.");
        ICollection<Firing> all = firings.All.WaitAsync(due - DateTimeOffset.UtcNow + TimeSpan.FromMinutes(2)).Result;
        yield return Duel.Once(
            $"the first of {count} timers runs late by",
            "s",
            () => (all.Min(firing => firing.Ran) - due).TotalSeconds,
            "0.1"
        );
        yield return Duel.Once(
            $"the first of {count} timers is committed after",
            "s",
            () => (all.Min(firing => firing.Committed) - due).TotalSeconds,
            ""
        );
        yield return Duel.Once(
            $"the last of {count} timers is committed after",
            "s",
            () => (all.Max(firing => firing.Committed) - due).TotalSeconds,
            "3"
        );
    }

    /// <param name="Ran">The time that the timer's function saw.</param>
    private sealed record Firing(DateTimeOffset Ran, DateTimeOffset Committed);

    /// <summary>
    /// Records when each instance's output leaves the node, which is after its timer's call has been committed.
    /// </summary>
    private sealed class Firings(int count) : IProgramOutputSink
    {
        private readonly ConcurrentDictionary<ProgramId, Firing> _times = new();
        private readonly TaskCompletionSource<ICollection<Firing>> _all = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        private int _received;

        public Task<ICollection<Firing>> All => _all.Task;

        public void Write(ProgramId program, OutputChunk chunk)
        {
            var firing = new Firing(
                DateTimeOffset.UnixEpoch.AddSeconds(double.Parse(chunk.Text, CultureInfo.InvariantCulture)),
                DateTimeOffset.UtcNow
            );
            if (_times.TryAdd(program, firing) && Interlocked.Increment(ref _received) == count)
                _all.SetResult(_times.Values);
        }
    }
}
