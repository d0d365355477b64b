using System.Globalization;
using static Iridium.Actors.DifferenceKind;

namespace Iridium.Actors;

/// <summary>Says in sentences what differs in a backtest, for the plan's text and for the console.</summary>
/// <param name="T">Translates and formats a text. The format <c># call|# calls</c> is a singular and a plural.</param>
internal sealed class BacktestSummary(Func<FormattableString, string> T)
{
    /// <summary>The differences that are named for the past, and again for what lies ahead.</summary>
    private const int MaxNamed = 4;

    public static string InEnglish(FormattableString text) => text.ToString(new English());

    public string Of(Backtest backtest)
    {
        if (backtest.Subjects == 0)
            return T($"It was tried on no events.");
        if (backtest.Differences.IsEmpty)
            return backtest.Current is null ? T($"No effect was found.") : T($"No difference in effects was found.");
        List<string> sentences =
        [
            .. backtest.Differences.Where(one => !one.IsAhead).Take(MaxNamed).Select(OfPast),
            .. backtest
                .Differences.Where(one => one.IsAhead)
                .Take(MaxNamed)
                .Select(OfAhead)
                .Select((text, index) => index == 0 ? T($"If nothing else happens, {text}") : text),
        ];
        if (sentences.Count < backtest.Differences.Length)
            sentences.Add(T($"There are further differences."));
        return string.Join(' ', sentences);
    }

    /// <summary>Returns the two largest units, such as "2 days 3 hours".</summary>
    public string Of(TimeSpan time)
    {
        time = TimeSpan.FromSeconds(Math.Round(time.TotalSeconds));
        (int Count, string Text)[] parts =
        [
            (time.Days, T($"{time.Days:# day|# days}")),
            (time.Hours, T($"{time.Hours:# hour|# hours}")),
            (time.Minutes, T($"{time.Minutes:# minute|# minutes}")),
            (time.Seconds, T($"{time.Seconds:# second|# seconds}")),
        ];
        var largest = parts.SkipWhile(part => part.Count == 0).Take(2).Where(part => part.Count > 0);
        return string.Join(' ', largest.Select(part => part.Text).DefaultIfEmpty(T($"less than a second")));
    }

    /// <summary>A short name such as <c>to</c> would not be read as a noun.</summary>
    private static string NameOf(string parameter) => parameter.Length > 3 ? parameter : $"'{parameter}'";

    private string ShiftOf(BacktestDifference one) =>
        Of(one.Least) == Of(one.Most) ? Of(one.Most) : T($"up to {Of(one.Most)}");

    private string CallsOf(BacktestDifference one) => T($"{one.Count:# call|# calls} of {one.Function}");

    private string OfPast(BacktestDifference one) =>
        one.Kind switch
        {
            Added => T($"{one.Count:# new call|# new calls} of {one.Function} would have been made."),
            Removed => T($"{CallsOf(one)} would not have been made."),
            Argument when one.Parameter is "" => T($"{CallsOf(one)} would have had another argument."),
            Argument => T($"{CallsOf(one)} would have had another {NameOf(one.Parameter)}."),
            Earlier => T($"{CallsOf(one)} would have been made {ShiftOf(one)} earlier."),
            Later => T($"{CallsOf(one)} would have been made {ShiftOf(one)} later."),
            Order => T($"{CallsOf(one)} would have been made in another order."),
            Answer => T($"It would have answered {one.Count:N0} of {one.Asks:N0} differently for {one.Function}."),
            Failed => T($"{one.Count:# run|# runs} would have newly failed."),
            _ => T($"{one.Count:# subject|# subjects} could not be followed to the end."),
        };

    private string OfAhead(BacktestDifference one) =>
        one.Kind switch
        {
            Added => T($"{one.Count:# new call|# new calls} of {one.Function} would be made."),
            Removed => T($"{CallsOf(one)} would not be made."),
            Argument when one.Parameter is "" => T($"{CallsOf(one)} would have another argument."),
            Argument => T($"{CallsOf(one)} would have another {NameOf(one.Parameter)}."),
            Earlier => T($"{CallsOf(one)} would be made {ShiftOf(one)} earlier."),
            Later => T($"{CallsOf(one)} would be made {ShiftOf(one)} later."),
            Order => T($"{CallsOf(one)} would be made in another order."),
            Failed => T($"{one.Count:# run|# runs} would newly fail."),
            _ => T($"{one.Count:# subject|# subjects} would go on beyond the end of the trial."),
        };

    private sealed class English : IFormatProvider, ICustomFormatter
    {
        public object? GetFormat(Type? formatType) => this;

        public string Format(string? format, object? value, IFormatProvider? provider) =>
            format?.Split('|') is [var one, var many]
                ? (value is 1 or 1L ? one : many).Replace("#", Format("N0", value, provider), StringComparison.Ordinal)
                : (value as IFormattable)?.ToString(format, CultureInfo.InvariantCulture) ?? $"{value}";
    }
}
