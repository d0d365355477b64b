namespace Iridium.Actors;

/// <summary>A recent call that would have gone differently on the new version.</summary>
/// <param name="Program">The instance's name.</param>
/// <param name="Call">The call with its arguments, such as <c>add(5)</c>.</param>
/// <param name="Description">The first difference, such as <c>5 -> 10</c>.</param>
internal sealed record ReplayDifference(string Program, string Call, string Description)
{
    /// <summary>Whether the call failed on the current version, and gets past that failure on the new one.</summary>
    public bool IsFixed { get; init; }
}
