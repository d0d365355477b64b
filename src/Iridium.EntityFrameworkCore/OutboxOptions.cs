namespace Iridium.EntityFrameworkCore;

/// <summary>The settings of one context's outbox.</summary>
public sealed record OutboxOptions
{
    /// <summary>
    /// How often the relay looks for events that no commit in this process has announced, such as those of a replica
    /// that has crashed, and tries again those that were rejected. The default is 5 seconds.
    /// </summary>
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long <c>SaveOnceAsync</c> recognizes an idempotency key. The default is 30 days.</summary>
    public TimeSpan KeyRetention { get; init; } = TimeSpan.FromDays(30);
}
