using Iridium.Palladium;

namespace Iridium.Actors.Features.HttpRequests;

/// <summary>Decides whether a request is repeated, by the rules that its program has chosen. It is pure.</summary>
/// <param name="Unsent">The most repetitions after a failure to connect.</param>
/// <param name="Unanswered">The most repetitions after a failure that the server may have acted before.</param>
/// <param name="Answered">The most repetitions after a response.</param>
/// <param name="Statuses">The status codes after which it is repeated. A single digit stands for its class.</param>
/// <param name="StatusesWithDelay">Those after which it is repeated only with <c>Retry-After</c>.</param>
/// <param name="Delay">The seconds before the first repetition.</param>
/// <param name="MaxDelay">The seconds beyond which that delay is not doubled.</param>
internal sealed record HttpRetries(
    int Unsent,
    int Unanswered,
    int Answered,
    int[] Statuses,
    int[] StatusesWithDelay,
    double Delay,
    double MaxDelay,
    bool ObeysRetryAfter
)
{
    /// <summary>Repetitions cost no fuel, so nothing else would end them. <c>iridium.http.py</c> checks it.</summary>
    private const int MaxRepetitions = 100;

    /// <summary>Allows for a daily quota. A server that asks for more must not suspend a program for years.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromDays(1);

    public RetryPolicy? After(HostException failure) =>
        failure.Class?.Name switch
        {
            HttpFailure.NotConnected or HttpFailure.NoTls or HttpFailure.LateToConnect => PolicyOf(Unsent),
            HttpFailure.Broken or HttpFailure.Late => PolicyOf(Unanswered),
            _ => null,
        };

    public RetryPolicy? After(HttpReply response, DateTimeOffset now)
    {
        TimeSpan? asked = ObeysRetryAfter ? response.RetryAfter(now) : null;
        bool isRepeated =
            Statuses.Contains(response.Status)
            || Statuses.Contains(response.Status / 100)
            || (asked is not null && StatusesWithDelay.Contains(response.Status));
        if (!isRepeated || asked > MaxWait)
            return null;
        RetryPolicy policy = PolicyOf(Answered);
        return asked >= TimeSpan.Zero ? policy with { InitialDelay = asked.Value, BackoffFactor = 1 } : policy;
    }

    private static TimeSpan TimeOf(double seconds) =>
        seconds > 0 ? TimeSpan.FromSeconds(Math.Min(seconds, MaxWait.TotalSeconds)) : TimeSpan.Zero;

    private RetryPolicy PolicyOf(int repetitions) =>
        new()
        {
            MaxAttempts = 1 + Math.Clamp(repetitions, 0, MaxRepetitions),
            InitialDelay = TimeOf(Delay),
            MaxDelay = TimeOf(MaxDelay),
        };
}

/// <summary>The built-in exceptions by which <c>iridium.http.py</c> learns how far a request has come.</summary>
internal static class HttpFailure
{
    public const string NotConnected = "ConnectionRefusedError";
    public const string NoTls = "ConnectionAbortedError";
    public const string Broken = "ConnectionError";
    public const string Late = "TimeoutError";

    /// <summary>Python has this exception for <c>EINPROGRESS</c>, a connection that is still being made.</summary>
    public const string LateToConnect = "BlockingIOError";
}
