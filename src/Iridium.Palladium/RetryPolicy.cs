using System.Runtime.CompilerServices;

namespace Iridium.Palladium;

/// <summary>
/// When a host function that failed is called again. Every attempt has the same <see cref="IdempotencyKey"/>. In a
/// durable program the delay between attempts is a durable timer, and the program can be passivated or moved during it.
/// </summary>
public sealed record RetryPolicy
{
    /// <summary>The most attempts, including the first. The default is 3.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is less than 1.</exception>
    public int MaxAttempts
    {
        get;
        init => field = AtLeast(value, 1);
    } = 3;

    /// <summary>The delay before the second attempt. The default is one second.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative.</exception>
    public TimeSpan InitialDelay
    {
        get;
        init => field = AtLeast(value, TimeSpan.Zero);
    } = TimeSpan.FromSeconds(1);

    /// <summary>How many times longer each delay is than the one before. The default is 2.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is less than 1.</exception>
    public double BackoffFactor
    {
        get;
        init => field = AtLeast(value, 1);
    } = 2;

    /// <summary>The longest delay, unless <see cref="InitialDelay"/> is longer. The default is one hour.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative.</exception>
    public TimeSpan MaxDelay
    {
        get;
        init => field = AtLeast(value, TimeSpan.Zero);
    } = TimeSpan.FromHours(1);

    /// <summary>
    /// Decides whether an exception is worth another attempt. A timeout appears as a <see cref="TimeoutException"/>. By
    /// default, every exception is except a <see cref="HostException"/>, by which the function rejects the call.
    /// </summary>
    public Func<Exception, bool> ShouldRetry { get; init; } = static failure => failure is not HostException;

    /// <returns>Null if there are no attempts left.</returns>
    internal TimeSpan? DelayAfter(int failedAttempts)
    {
        if (failedAttempts >= MaxAttempts)
            return null;
        double longest = Math.Min(Math.Max(MaxDelay.TotalSeconds, InitialDelay.TotalSeconds), 1e9);
        return InitialDelay == TimeSpan.Zero
            ? TimeSpan.Zero
            : TimeSpan.FromSeconds(
                Math.Min(InitialDelay.TotalSeconds * Math.Pow(BackoffFactor, failedAttempts - 1), longest)
            );
    }

    private static T AtLeast<T>(T value, T minimum, [CallerMemberName] string property = "")
        where T : IComparable<T>
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(value, minimum, property);
        return value;
    }
}
