namespace Iridium.Client.Http;

/// <summary>The stored draft of a deployment, as the API, the store and archives have it.</summary>
/// <remarks>It has no place for the options that skip a check, such as <see cref="DeployOptions.Force"/>.</remarks>
/// <param name="Revision">Identifies this content. It is below 2^53, so that JavaScript can repeat it.</param>
/// <param name="BaseVersion">The version that it changes; 0 for a new deployment.</param>
/// <param name="IsByAssistant">Whether the assistant of <paramref name="Author"/> has saved it.</param>
/// <param name="Source">This and the rest are as in a <see cref="DeployRequest"/>.</param>
internal sealed record DeploymentDraft(
    string Deployment,
    long Revision,
    int BaseVersion,
    string Author,
    bool IsByAssistant,
    DateTimeOffset SavedAt,
    string? Note,
    string Source,
    string File,
    Dictionary<string, string> Modules,
    Dictionary<string, byte[]> Files,
    Dictionary<string, object?>? Settings,
    string[]? Arguments,
    Grants? Grants,
    TimeSpan? ExpireAfter
)
{
    /// <summary>In a response, where a person can review it; null if the server has no dashboard.</summary>
    public string? Url { get; init; }

    public ProgramSource ToSource() =>
        DeployRequest.SourceOf(
            Source,
            File,
            Modules,
            Files.ToDictionary(file => file.Key, file => (ReadOnlyMemory<byte>)file.Value)
        );

    /// <param name="deployer">The options of whoever plans or deploys it, to which it adds its own.</param>
    public DeployOptions ToOptions(DeployOptions? deployer = null) =>
        (deployer ?? new()) with
        {
            ExpectedVersion = BaseVersion,
            DraftRevision = Revision,
            Note = deployer?.Note ?? Note,
            Settings = Settings,
            Arguments = Arguments,
            Grants = Grants,
            ExpireAfter = ExpireAfter,
        };
}
