using System.Diagnostics;

namespace Iridium.Dashboard.Web;

/// <summary>
/// The replays that one request for a live page shows. Create it before the program is described, because a replay is
/// only as recent as that description.
/// </summary>
internal sealed class PageReplays(Visit visit)
{
    private readonly long _beganAt = Stopwatch.GetTimestamp();

    /// <param name="BeganAt">The timestamp of the request that started the replay.</param>
    private sealed record Replay<T>(T Result, long BeganAt);

    /// <summary>
    /// How much older than this request the oldest result is. A slow replay is replaced by that of an earlier request,
    /// so the browser must load the page again if the program has changed within this time.
    /// </summary>
    public TimeSpan Age { get; private set; }

    /// <summary>Reads from a program's latest history, through <see cref="BackgroundReads"/>.</summary>
    /// <returns>Null while there is no result.</returns>
    public async Task<T?> ReadAsync<T>(
        ProgramDescription program,
        string part,
        Func<IProgramHistory, CancellationToken, T> read
    )
        where T : class
    {
        IridiumClient client = visit.Client;
        HistoryCache histories = visit.Site.Histories;
        if (await visit.Site.Reads.ReadAsync(program, part, ReplayAsync) is not { } replay)
            return null;
        TimeSpan age = Stopwatch.GetElapsedTime(replay.BeganAt, _beganAt);
        if (age > Age)
            Age = age;
        return replay.Result;

        async Task<Replay<T>> ReplayAsync(CancellationToken idle)
        {
            T result = await histories.UseAsync(client, program, null, history => read(history, idle), idle);
            return new Replay<T>(result, _beganAt);
        }
    }
}
