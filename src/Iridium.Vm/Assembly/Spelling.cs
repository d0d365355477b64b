namespace Iridium.Vm.Assembly;

/// <summary>
/// Computes "Did you mean" suggestions: the closest known word, if it is close enough to be a typo. Ties go to the
/// first.
/// </summary>
internal static class Spelling
{
    /// <summary>Finds the known word closest to a misspelled one.</summary>
    /// <returns>Null if no known word is close enough.</returns>
    public static string? Nearest(string word, IEnumerable<string> known)
    {
        int allowed =
            word.Length <= 3 ? 1
            : word.Length <= 6 ? 2
            : 3;
        string? best = null;
        int bestDistance = allowed + 1;
        foreach (string candidate in known)
        {
            if (Math.Abs(candidate.Length - word.Length) >= bestDistance)
                continue;
            int distance = Distance(word.ToUpperInvariant(), candidate.ToUpperInvariant());
            if (distance >= bestDistance)
                continue;
            best = candidate;
            bestDistance = distance;
        }
        return best;
    }

    /// <summary>Suggestions stop after a hundred errors, because thousands of them would take minutes.</summary>
    private const int MaxSuggestions = 100;

    /// <summary>Bounds the cost of edit distances, which grows with the length of the word.</summary>
    private const int MaxWordLength = 100;

    internal static string? DidYouMean(
        DiagnosticList diagnostics,
        string word,
        IEnumerable<string> known,
        string prefix = ""
    ) =>
        diagnostics.Count < MaxSuggestions && word.Length <= MaxWordLength && Nearest(word, known) is { } nearest
            ? $"did you mean {prefix}{nearest}?"
            : null;

    /// <summary>
    /// Returns the edit distance, counting insertions, deletions, substitutions and adjacent transpositions.
    /// </summary>
    private static int Distance(string from, string to)
    {
        int[,] steps = new int[from.Length + 1, to.Length + 1];
        for (int i = 0; i <= from.Length; i++)
            steps[i, 0] = i;
        for (int j = 0; j <= to.Length; j++)
            steps[0, j] = j;
        for (int i = 1; i <= from.Length; i++)
        {
            for (int j = 1; j <= to.Length; j++)
            {
                int changed = steps[i - 1, j - 1] + (from[i - 1] == to[j - 1] ? 0 : 1);
                steps[i, j] = Math.Min(changed, Math.Min(steps[i - 1, j], steps[i, j - 1]) + 1);
                bool areSwapped = i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1];
                if (areSwapped)
                    steps[i, j] = Math.Min(steps[i, j], steps[i - 2, j - 2] + 1);
            }
        }
        return steps[from.Length, to.Length];
    }
}
