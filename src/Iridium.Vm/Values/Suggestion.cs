namespace Iridium.Vm.Values;

/// <summary>
/// Computes "Did you mean" suggestions. They match CPython's, because some error messages include them.
/// </summary>
internal static class Suggestion
{
    internal const int MaxNameLength = 40;

    /// <summary>
    /// Suggestions in compiler errors and tracebacks are not metered, and untrusted code controls the number of names.
    /// </summary>
    internal const int MaxCandidates = 750;

    private const int Change = 2;
    private const int ChangeOfCase = 1;

    /// <summary>Finds the known name closest to a misspelled one.</summary>
    /// <returns>Null if no name is close enough.</returns>
    public static string? For(string name, IEnumerable<string> known)
    {
        if (name.Length > MaxNameLength) return null;
        string? best = null;
        int least = int.MaxValue;
        foreach (string candidate in known.Take(MaxCandidates))
        {
            int allowed = Math.Min((name.Length + candidate.Length + 3) * Change / 6, least - 1);
            if (candidate == name || Math.Abs(name.Length - candidate.Length) * Change > allowed) continue;
            int distance = Distance(name, candidate);
            if (distance > allowed) continue;
            best = candidate;
            least = distance;
        }
        return best;
    }

    /// <summary>
    /// Returns the suggestion as a suffix for an error message, or an empty string if no name is close enough.
    /// </summary>
    internal static string Sentence(string name, IEnumerable<string> known) =>
        For(name, known) is { } near ? $". Did you mean '{near}'?" : "";

    /// <summary>Returns the edit distance between two names.</summary>
    private static int Distance(string from, string to)
    {
        int[] costs = new int[to.Length + 1];
        for (int column = 0; column < costs.Length; column++) costs[column] = column * Change;
        for (int row = 1; row <= from.Length; row++)
        {
            int diagonal = costs[0];
            costs[0] = row * Change;
            for (int column = 1; column < costs.Length; column++)
            {
                int changed = diagonal + Cost(from[row - 1], to[column - 1]);
                diagonal = costs[column];
                costs[column] = Math.Min(changed, Math.Min(costs[column - 1], diagonal) + Change);
            }
        }
        return costs[^1];
    }

    private static int Cost(char from, char to) =>
        from == to ? 0 : char.ToLowerInvariant(from) == char.ToLowerInvariant(to) ? ChangeOfCase : Change;
}
