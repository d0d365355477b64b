namespace Iridium.Client.Http;

/// <summary>Reads a live query through any number of connections, for the client and the command line.</summary>
internal static class LiveQueryStream
{
    /// <summary>Waits before another connection.</summary>
    /// <param name="failures">How many have failed since the latest event.</param>
    /// <param name="hasBegun">Whether there has been an event.</param>
    /// <returns>False to give up.</returns>
    public delegate Task<bool> Recovery(Exception failure, int failures, bool hasBegun);

    /// <summary>Returns the events <c>value</c> and <c>error</c>, until the program is deleted.</summary>
    /// <param name="program">Its name, as segments of a path.</param>
    public static async IAsyncEnumerable<ServerEvent> ReadAsync(
        Func<ApiClient> connect,
        string program,
        string expression,
        Recovery recover
    )
    {
        string path = $"/live/{program}?expression={Uri.EscapeDataString(expression)}";
        ServerEvent? last = null;
        for (int failures = 0; ; failures++)
        {
            var events = (connect() with { LastEventId = last?.Id }).ReadStreamAsync(path).GetAsyncEnumerator();
            await using var disposal = events.ConfigureAwait(false);
            while (true)
            {
                try
                {
                    if (!await events.MoveNextAsync().ConfigureAwait(false))
                        yield break;
                }
                catch (Exception failure)
                {
                    if (!await recover(failure, failures, hasBegun: last is not null).ConfigureAwait(false))
                        throw;
                    break;
                }
                failures = 0;
                // Each connection begins with the current value, which is often the one that the last has ended with.
                if (events.Current != last)
                    yield return last = events.Current;
            }
        }
    }
}
