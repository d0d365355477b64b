using Iridium.Actors;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>Reads <c>@on(cron=…)</c> and <c>@on(every=…)</c>, which start before any code has run.</summary>
internal sealed class ScheduleReader(SourceModule module, Origins origins)
{
    private const double MaxSeconds = Timetable.MaxInterval / 1e6;

    /// <summary>Bounds the evaluation of an interval, whose names can refer to each other.</summary>
    private int _stepsLeft = 32;

    public static bool IsSchedule(Expression.Call call) => call.Arguments.Any(one => one.Name is "cron" or "every");

    /// <returns>Null if it has reported an error.</returns>
    public Handler? Read(Expression.Call call, string function)
    {
        (string? cron, string? zone, double? seconds) = (null, null, null);
        (Overlap overlap, HandlerKind kind) = (Overlap.Skip, HandlerKind.Own);
        foreach (Argument option in call.Arguments)
        {
            switch (option.Name, origins.StringOf(option.Value))
            {
                case ("cron", { } text):
                    cron = string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
                    break;
                case ("tz", { } text):
                    zone = text;
                    break;
                case ("every", _) when NumberOf(option.Value) is > 0 and <= MaxSeconds and var number:
                    seconds = number;
                    break;
                case ("overlap", ("skip" or "queue" or "allow") and var text):
                    overlap = Enum.Parse<Overlap>(text, ignoreCase: true);
                    break;
                case ("per", "subject"):
                    kind = HandlerKind.Subject;
                    break;
                default:
                    return Reject(option.Value, Explain(option.Name));
            }
        }
        if (seconds is not null && (cron ?? zone) is not null)
            return Reject(call, "a schedule takes either every=, or cron= with an optional tz=");
        long interval = seconds is { } every ? Math.Max(1, (long)Math.Round(every * 1e6)) : 0;
        var times = new Timetable(cron ?? "", zone ?? "UTC", interval);
        // The compiler has no clock. An expression has no year, so one that has ever occurred occurs again.
        if (times.Validate(DateTimeOffset.UnixEpoch) is { } problem)
            return Reject(call, problem);
        return new Handler(EventNames.ScheduleType, function, overlap == Overlap.Queue ? HandlerKind.Serial : kind)
        {
            Times = times,
            Overlap = overlap,
        };
    }

    private static string Explain(string? option) =>
        option switch
        {
            null => "@on takes either a type of events or a schedule; use a second @on for both",
            "cron" or "tz" => $"{option}= must be a literal string, or a name that has only that value",
            "every" => "every= must be a positive constant of up to 300 years, such as 3600 or timedelta(hours=1)",
            _ => "the options of a schedule are per=\"subject\", and overlap=\"skip\", \"queue\" or \"allow\"",
        };

    private static double? SecondsOf(string? unit) =>
        unit switch
        {
            "weeks" => 7 * TimeSpan.SecondsPerDay,
            "days" => TimeSpan.SecondsPerDay,
            "hours" => TimeSpan.SecondsPerHour,
            "minutes" => TimeSpan.SecondsPerMinute,
            "seconds" => 1,
            "milliseconds" => 0.001,
            _ => null,
        };

    /// <summary>Evaluates a number, a product or a <c>timedelta</c>, which counts in seconds.</summary>
    private double? NumberOf(Expression expression)
    {
        _stepsLeft--;
        return origins.ValueOf(expression) switch
        {
            _ when _stepsLeft < 0 => null,
            Expression.Constant { Value: long number } => number,
            Expression.Constant { Value: double number } => number,
            Expression.Binary { Operator: "*" } product => NumberOf(product.Left) * NumberOf(product.Right),
            Expression.Call call when origins.Of(call.Function, module.Names.Module) == "datetime.timedelta" =>
                call.Arguments.Aggregate((double?)0, (sum, part) => sum + SecondsOf(part.Name) * NumberOf(part.Value)),
            _ => null,
        };
    }

    private Handler? Reject(Expression place, string message)
    {
        module.Errors.Add(SourceErrorKind.TypeError, place.Span, message);
        return null;
    }
}
