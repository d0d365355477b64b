namespace Iridium.Node.Options;

/// <summary>Where the tool keeps files that belong to the user rather than to a project.</summary>
internal static class StateDirectory
{
    /// <summary>Returns the directories that the environment offers, the best first. They need not exist.</summary>
    public static IEnumerable<string> FindAll(Func<string, string?> variable)
    {
        if (variable("XDG_STATE_HOME") is { Length: > 0 } state)
            yield return Path.Combine(state, "iridium");
        if (variable("LOCALAPPDATA") is { Length: > 0 } windows)
            yield return Path.Combine(windows, "iridium");
        if (variable("HOME") is { Length: > 0 } home)
            yield return Path.Combine(home, ".local/state/iridium");
    }
}
