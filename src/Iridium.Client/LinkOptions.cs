namespace Iridium.Actors;

/// <summary>Options for a link to a function.</summary>
public sealed record LinkOptions
{
    /// <summary>Keyword arguments that the link fixes, by their Python names.</summary>
    public IReadOnlyDictionary<string, object?>? NamedArguments { get; init; }

    /// <summary>How long the link is valid, up to ten years. The default is seven days.</summary>
    public TimeSpan? ExpiresIn { get; init; }

    /// <summary>Whether the link can be used only once. A later use gets the status 409.</summary>
    public bool Once { get; init; }
}
