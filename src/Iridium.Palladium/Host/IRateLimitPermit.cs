namespace Iridium.Palladium.Host;

/// <summary>The permit under which a node runs one host call.</summary>
internal interface IRateLimitPermit
{
    /// <inheritdoc cref="HostCallContext.PauseRateLimitAsync"/>
    Task PauseAsync(TimeSpan duration);
}
