namespace Iridium.Vm.Values;

/// <summary>
/// Computes "Did you mean" suggestions. They match CPython's, because some error messages include them.
/// </summary>
internal static class Suggestion
{
    /// <summary>CPython's <c>MAX_STRING_SIZE</c>. It bounds the quadratic cost of an edit distance.</summary>
    internal const int MaxNameLength = 40;

    /// <summary>
    /// Suggestions in compiler errors and tracebacks are not metered, and untrusted code controls the number of names.
    /// </summary>
    internal const int MaxCandidates = 750;

    /// <summary>CPython's <c>MOVE_COST</c>, so that both suggest the same name.</summary>
    private const int Change = 2;

    /// <summary>CPython's <c>CASE_COST</c>: a wrong case is closer than a wrong letter.</summary>
    private const int ChangeOfCase = 1;

    /// <summary>
    /// Returns the most fuel that <see cref="For"/> can be worth. Only names of a similar length are compared.
    /// </summary>
    internal static long WorkFor(string name, long candidates) =>
        name.Length > MaxNameLength ? 0 : Math.Min(candidates, MaxCandidates) * (1 + name.Length * name.Length / 16);

    /// <summary>Finds the known name closest to a misspelled one.</summary>
    /// <returns>Null if no name is close enough.</returns>
    public static string? For(string name, IEnumerable<string> known)
    {
        if (name.Length > MaxNameLength)
            return null;
        string? best = null;
        int least = int.MaxValue;
        foreach (string candidate in known.Take(MaxCandidates))
        {
            int allowed = Math.Min((name.Length + candidate.Length + 3) * Change / 6, least - 1);
            if (candidate == name || Math.Abs(name.Length - candidate.Length) * Change > allowed)
                continue;
            int distance = Distance(name, candidate);
            if (distance > allowed)
                continue;
            best = candidate;
            least = distance;
        }
        return best;
    }

    /// <summary>
    /// Returns the suggestion as a suffix for an error message, or an empty string if no name is close enough.
    /// </summary>
    [ChargedByCaller("WorkFor")]
    internal static string Sentence(string name, IEnumerable<string> known) =>
        For(name, known) is { } near ? $". Did you mean '{near}'?" : "";

    /// <summary>
    /// Returns the edit distance between two names. Neither is much more than twice <see cref="MaxNameLength"/> long.
    /// </summary>
    private static int Distance(string from, string to)
    {
        Span<int> costs = stackalloc int[to.Length + 1];
        Span<char> lower = stackalloc char[to.Length];
        for (int column = 0; column < to.Length; column++)
            lower[column] = char.ToLowerInvariant(to[column]);
        for (int column = 0; column < costs.Length; column++)
            costs[column] = column * Change;
        for (int row = 1; row <= from.Length; row++)
        {
            char letter = from[row - 1];
            char lowerLetter = char.ToLowerInvariant(from[row - 1]);
            int diagonal = costs[0];
            costs[0] = row * Change;
            for (int column = 1; column < costs.Length; column++)
            {
                int changed =
                    diagonal
                    + (
                        letter == to[column - 1] ? 0
                        : lowerLetter == lower[column - 1] ? ChangeOfCase
                        : Change
                    );
                diagonal = costs[column];
                costs[column] = Math.Min(changed, Math.Min(costs[column - 1], diagonal) + Change);
            }
        }
        return costs[^1];
    }
}
