namespace Iridium.Dashboard.Pages;

/// <summary>
/// Places times on an axis on which long pauses are shortened. Otherwise a wait of a day would squeeze all the steps
/// before it into one point.
/// </summary>
internal sealed class TimeAxis
{
    /// <summary>A pause is drawn at most this many times as long as the median one.</summary>
    private const int MaxRatio = 5;

    /// <summary>A pause of up to this length is never shortened.</summary>
    private static readonly TimeSpan Brief = TimeSpan.FromSeconds(1);

    private readonly Dictionary<DateTimeOffset, TimeSpan> _offsets = [];
    private readonly TimeSpan _drawn;

    /// <param name="times">All the times that are to be placed; at least one.</param>
    public TimeAxis(IEnumerable<DateTimeOffset> times)
    {
        DateTimeOffset[] points = [.. times.Distinct().Order()];
        TimeSpan[] pauses = [.. points.Zip(points.Skip(1), (earlier, later) => later - earlier)];
        TimeSpan usual = MaxRatio * pauses.Order().ElementAtOrDefault((pauses.Length - 1) / 2);
        TimeSpan longest = usual > Brief ? usual : Brief;
        Start = points[0];
        Length = points[^1] - Start;
        _offsets[Start] = TimeSpan.Zero;
        foreach ((DateTimeOffset point, TimeSpan pause) in points.Skip(1).Zip(pauses))
        {
            _drawn += pause < longest ? pause : longest;
            _offsets[point] = _drawn;
        }
    }

    public DateTimeOffset Start { get; }

    public TimeSpan Length { get; }

    public bool IsShortened => _drawn < Length;

    /// <summary>Returns the place of one of the times, from 0 to 100.</summary>
    public double PlaceOf(DateTimeOffset time) => _drawn > TimeSpan.Zero ? 100 * (_offsets[time] / _drawn) : 0;
}
