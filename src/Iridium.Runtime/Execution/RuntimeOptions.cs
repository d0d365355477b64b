namespace Iridium.Runtime.Execution;

/// <summary>
/// The settings of a node that its programs need. A replay never depends on them. A worker receives these and no
/// others, because the node's settings include credentials.
/// </summary>
/// <remarks>The initial values are the defaults of the node's settings, which are documented there.</remarks>
internal sealed record RuntimeOptions
{
    /// <summary>Gives a node's <c>MaxHeapBytes</c>, program tests and worker warm-up the same default.</summary>
    public const int DefaultHeapBytes = 64 << 20;

    /// <summary>Gives a node's <c>MaxPayloadBytes</c>, program tests and worker warm-up the same default.</summary>
    public const int DefaultPayloadBytes = 16 << 20;

    public static TimeSpan DefaultCallTimeout { get; } = TimeSpan.FromSeconds(30);

    public static RuntimeOptions Default { get; } = new();

    public int SliceFuel { get; init; } = 50_000;

    public int MaxQueuedCalls { get; init; } = 1000;

    public int MaxUnclaimedResultBytes { get; init; } = 64 << 20;

    public TimeSpan ResultRetention { get; init; } = TimeSpan.FromDays(1);

    public TimeSpan SnapshotInterval { get; init; } = TimeSpan.FromSeconds(1);

    public RestartLimits Restarts { get; init; } =
        new(MaxRestarts: 3, TimeSpan.FromSeconds(5), TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10));
}
