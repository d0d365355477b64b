using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using Iridium.Actors;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>Reads <c>@on(cron=…)</c> and <c>@on(every=…)</c>, which start before any code has run.</summary>
internal sealed class ScheduleReader(SourceModule module, Origins origins, ImmutableArray<Setting> settings)
{
    private const double MaxSeconds = Timetable.MaxInterval / 1e6;

    /// <summary>Bounds the evaluation of the arguments, whose names can refer to each other.</summary>
    private int _stepsLeft = 64;

    /// <summary>The names of the settings that the schedule has read.</summary>
    public HashSet<string> UsedSettings { get; } = [];

    /// <summary>The error that it has reported, if any.</summary>
    public string? Problem { get; private set; }

    public static bool IsSchedule(Expression.Call call) => call.Arguments.Any(one => one.Name is "cron" or "every");

    /// <returns>Null if it has reported an error.</returns>
    public Handler? Read(Expression.Call call, string function)
    {
        (string? cron, string? zone, double? seconds) = (null, null, null);
        (Overlap overlap, HandlerKind kind) = (Overlap.Skip, HandlerKind.Own);
        foreach (Argument option in call.Arguments)
        {
            switch (option.Name, option.Name == "every" ? null : TextOf(option.Value))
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
            "cron" or "tz" => $"{option}= must be a literal string, a setting, a name that has only such a value, "
                + "or an f-string of those, as in f\"{AT.minute} {AT.hour} * * *\"",
            "every" => "every= must be a positive constant of up to 300 years, such as 3600 or timedelta(hours=1), "
                + "in which a number can be a setting",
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

    /// <summary>Returns the value of a setting's name; null for any other expression.</summary>
    private JsonElement? SettingOf(Expression expression, params ReadOnlySpan<string> types)
    {
        if (
            expression is not Expression.Name name
            || settings.FirstOrDefault(one => one.Name == name.Id) is not { } found
        )
            return null;
        UsedSettings.Add(found.Name);
        return !found.IsList && types.Contains(found.Type) ? JsonElement.Parse(found.Chosen ?? found.StandIn) : null;
    }

    /// <summary>Evaluates a string, such as <c>f"0 {HOUR} * * *"</c>.</summary>
    /// <param name="isField">Whether it is a field of an f-string, which can also be an <c>int</c>.</param>
    private string? TextOf(Expression expression, bool isField = false)
    {
        if (_stepsLeft-- <= 0)
            return null;
        if (SettingOf(expression, "str", isField ? "int" : "ZoneInfo") is { } value)
            return value.ToString();
        if (isField && expression is Expression.Attribute part && SettingOf(part.Value, "time") is { } chosen)
        {
            var time = TimeOnly.Parse($"{chosen}", CultureInfo.InvariantCulture);
            return part.Id is "hour" or "minute" ? $"{(part.Id == "hour" ? time.Hour : time.Minute)}" : null;
        }
        return origins.ValueOf(expression) switch
        {
            Expression.Constant { Value: string text } => text,
            Expression.Constant { Value: long number } when isField => FormattableString.Invariant($"{number}"),
            Expression.Format format => Join([.. format.Parts.Select(TextOf)]),
            Expression.Name other when !ReferenceEquals(other, expression) => TextOf(other, isField),
            _ => null,
        };
    }

    private static string? Join(string?[] parts) =>
        parts.All(part => part?.Length <= Setting.MaxValueLength) ? string.Concat(parts) : null;

    private string? TextOf(FormatPart part) =>
        part switch
        {
            FormatPart.Text text => text.Value,
            FormatPart.Field(var value, '\0', null, _) => TextOf(value, isField: true),
            _ => null,
        };

    /// <summary>Evaluates a number, a product or a <c>timedelta</c>, which counts in seconds.</summary>
    private double? NumberOf(Expression expression)
    {
        if (_stepsLeft-- <= 0)
            return null;
        if (SettingOf(expression, "int", "float") is { } value)
            return value.GetDouble();
        return origins.ValueOf(expression) switch
        {
            Expression.Name other when !ReferenceEquals(other, expression) => NumberOf(other),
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
        Problem = message;
        module.Errors.Add(SourceErrorKind.TypeError, place.Span, message);
        return null;
    }
}
