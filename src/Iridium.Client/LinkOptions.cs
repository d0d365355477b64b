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

    /// <summary>The heading of the link's page. The default is the button's label.</summary>
    public string? Title { get; init; }

    /// <summary>The plain text below that heading. The URL holds it, within about 4,000 bytes in all.</summary>
    public string? Text { get; init; }

    /// <summary>The label of the page's button. The default is the function's name.</summary>
    public string? Button { get; init; }
}
