using Iridium.Actors;

namespace Iridium.Node.Terminal;

/// <summary>
/// Shows how far a long operation has come. On a terminal it redraws one line, which it erases when it is disposed.
/// Elsewhere it writes a plain line every few seconds, so a short operation leaves nothing in a log.
/// </summary>
/// <param name="columns">The terminal's width; null if the writer is not a terminal.</param>
/// <param name="label">
/// What is being done, such as <c>Deleting cart</c>. It must not contain control characters.
/// </param>
/// <param name="unit">What is counted, in the plural.</param>
internal sealed class ProgressBar(TextWriter writer, int? columns, TimeProvider time, string label, string unit)
    : IProgress<OperationProgress>,
        IDisposable
{
    /// <summary>A narrower bar is too coarse to be useful, so only the text is shown.</summary>
    private const int MinCells = 10;

    /// <summary>Keeps the counts close to the label on a wide terminal.</summary>
    private const int MaxCells = 30;

    private const string EraseRest = "\e[K";

    /// <summary>Keeps frequent reports from slowing the operation with writes to the terminal.</summary>
    private static readonly TimeSpan RedrawInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Keeps a short operation out of a log, and a long one from flooding it.</summary>
    private static readonly TimeSpan LineInterval = TimeSpan.FromSeconds(5);

    /// <summary>An estimate from a shorter time would jump about.</summary>
    private static readonly TimeSpan MinEstimateBase = TimeSpan.FromSeconds(2);

    private readonly long _startedAt = time.GetTimestamp();
    private long? _shownAt;
    private long? _completedAtStart;

    /// <summary>
    /// The width of the terminal on standard error; null if that is redirected or cannot erase a line.
    /// </summary>
    public static int? ErrorColumns =>
        Console.IsErrorRedirected || Environment.GetEnvironmentVariable("TERM") == "dumb" ? null
        : Console.WindowWidth > 0 ? Console.WindowWidth
        : 80;

    private bool IsDue =>
        columns is null
            ? time.GetElapsedTime(_shownAt ?? _startedAt) >= LineInterval
            : _shownAt is not { } shownAt || time.GetElapsedTime(shownAt) >= RedrawInterval;

    /// <param name="total">0 if it is unknown.</param>
    public void Report(long completed, long total)
    {
        _completedAtStart ??= completed;
        if (!IsDue)
            return;
        _shownAt = time.GetTimestamp();
        string counts = Describe(completed, total);
        if (columns is { } width)
            writer.Write($"\r{Draw(completed, total, counts, width - 1)}{EraseRest}");
        else
            writer.WriteLine($"{label}: {counts}");
    }

    public void Report(OperationProgress value) => Report(value.Completed, value.Total);

    /// <summary>Clears the line for other output.</summary>
    public void Dispose()
    {
        if (columns is not null && _shownAt is not null)
            writer.Write($"\r{EraseRest}");
    }

    private static string Format(TimeSpan left) =>
        left.TotalSeconds < 90 ? $"{Math.Ceiling(left.TotalSeconds)} s"
        : left.TotalMinutes < 90 ? $"{Math.Round(left.TotalMinutes)} min"
        : $"{Math.Round(left.TotalHours)} h";

    private string Describe(long completed, long total)
    {
        if (total <= 0)
            return $"{completed:N0} {unit}";
        string counts = $"{completed:N0} of {total:N0} {unit}";
        TimeSpan elapsed = time.GetElapsedTime(_startedAt);
        long observed = completed - _completedAtStart!.Value;
        bool canEstimate = elapsed >= MinEstimateBase && observed > 0 && completed < total;
        return canEstimate ? $"{counts}, {Format(elapsed * (total - completed) / observed)} left" : counts;
    }

    /// <summary>
    /// Returns a line of at most <paramref name="width"/> characters, because a wrapped one cannot be redrawn.
    /// </summary>
    private string Draw(long completed, long total, string counts, int width)
    {
        int cells = Math.Min(MaxCells, width - $"{label} [] {counts}".Length);
        if (total <= 0 || cells < MinCells)
        {
            string text = $"{label}: {counts}";
            return text.Length <= width ? text : counts[..Math.Min(counts.Length, width)];
        }
        int filled = (int)(cells * Math.Clamp((double)completed / total, 0, 1));
        return $"{label} [{new string('#', filled)}{new string('-', cells - filled)}] {counts}";
    }
}
