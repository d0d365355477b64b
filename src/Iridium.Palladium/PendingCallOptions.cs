using System.Text.Json;

namespace Iridium.Palladium;

/// <summary>What people see of a pending call, and how long it waits for a decision.</summary>
public sealed record PendingCallOptions
{
    /// <summary>Keeps a deadline from overflowing, as it would with <c>TimeSpan.MaxValue</c>.</summary>
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(3650);

    /// <summary>
    /// A sentence for the person who decides. The default is the function's name with its arguments. Only the first
    /// 2,000 characters are kept.
    /// </summary>
    public string? Description { get; init; }

    /// <summary>
    /// How long the call waits before it raises <c>HostTimeout</c> in the program. The default is 7 days.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">It is not above zero, or longer than ten years.</exception>
    public TimeSpan Timeout
    {
        get;
        init
        {
            ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(value, TimeSpan.Zero, nameof(Timeout));
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, MaxTimeout, nameof(Timeout));
            field = value;
        }
    } = TimeSpan.FromDays(7);

    /// <summary>
    /// The arguments to show, which can have 128 KiB. The default is an object of the arguments that the program has
    /// passed, by the names of their parameters.
    /// </summary>
    public JsonElement? Arguments { get; init; }
}
