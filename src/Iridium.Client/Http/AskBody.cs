using System.Text.Json;

namespace Iridium.Client.Http;

/// <summary>One ask of a hook.</summary>
internal sealed record AskBody
{
    /// <inheritdoc cref="HookRequest.Subject"/>
    public string? Subject { get; init; }

    /// <summary>What the functions get as their argument.</summary>
    public JsonElement? Data { get; init; }

    /// <summary>The deadline, such as 250ms or 2s. The default is that of the hook's declaration, or 100ms.</summary>
    public string? Timeout { get; init; }
}
