namespace Iridium.Palladium;

/// <summary>How programs call a host function.</summary>
public sealed record HostFunctionOptions
{
    /// <summary>
    /// Whether programs see the function as <c>async def</c>, and so await it. Otherwise calling it blocks the program,
    /// unless the program uses <c>iridium.call</c>. This is independent of whether the .NET method returns a task.
    /// </summary>
    public bool IsAsync { get; init; }

    /// <summary>When a failed call is repeated; <see langword="null"/>, the default, for never.</summary>
    public RetryPolicy? Retry { get; init; }
}
