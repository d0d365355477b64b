using System.Diagnostics;

namespace Iridium.MultiNode.Processes;

/// <summary>Waits for a state that a node does not announce.</summary>
internal static class Wait
{
    /// <summary>Reads a value until it satisfies a condition, and returns it.</summary>
    /// <param name="what">Names the state in the message of a failure.</param>
    public static async Task<T> Until<T>(string what, Func<Task<T>> read, Func<T, bool> isReached)
    {
        using var checks = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        long began = Stopwatch.GetTimestamp();
        while (true)
        {
            T value = await read();
            if (isReached(value))
                return value;
            Assert.True(
                Stopwatch.GetElapsedTime(began) < NodeProcess.Timeout,
                $"This did not happen within {NodeProcess.Timeout.TotalSeconds} s: {what}. The last value was {value}."
            );
            await checks.WaitForNextTickAsync();
        }
    }
}
