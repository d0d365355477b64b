using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>Implements <c>strftime</c>.</summary>
internal static class DateFormat
{
    public static readonly string[] Months = DateTimeFormatInfo.InvariantInfo.MonthNames[..12];

    public static readonly string[] Weekdays = [.. DateTimeFormatInfo.InvariantInfo.DayNames[1..], "Sunday"];

    /// <param name="format">The format. A <c>-</c> after the percent sign omits zero padding.</param>
    /// <param name="clock">A time of day, whose zone is formatted without a date.</param>
    public static string Write(Heap heap, string format, DateTimeObject moment, TimeObject? clock = null)
    {
        heap.Meter.Work(format.Length);
        var result = new Formatting.TextBuffer(heap);
        for (int index = 0; index < format.Length; index++)
        {
            if (format[index] != '%' || index + 1 == format.Length)
            {
                result.Append(format[index]);
                continue;
            }
            int start = index++;
            heap.Meter.Work(
                format[index] is 'c' or 'D' or 'x' or 'F' or 'r' or 'R' or 'T' or 'X'
                || !char.IsAsciiLetter(format[index])
                    ? 16
                    : 2
            );
            char flag = '\0';
            if (format[index] is '-' or '_' or '0' or '^' or '#' && index + 1 < format.Length)
                flag = format[index++];
            int width = 0;
            for (; width < 100 && char.IsAsciiDigit(format[index]) && index + 1 < format.Length; index++)
                width = 10 * width + format[index] - '0';
            bool hasColon = format[index] == ':' && index + 1 < format.Length && format[index + 1] == 'z';
            if (hasColon)
                index++;
            if (format[index] == 'z')
                heap.Meter.Work(4);
            string? part = format[index] switch
            {
                'z' => (clock is null ? moment.Offset : clock.Offset) is { } offset
                    ? IsoText.Offset(offset, hasColon ? ":" : "")
                    : "",
                'Z' => (
                    clock is null
                        ? moment.Zone?.NameAt(moment.Microseconds, moment.IsSecond)
                        : ZoneMembers.Name(clock.Zone, null).String
                ) ?? "",
                'f' when index == start + 1 => Number(moment.Microseconds % TimeDeltaObject.Second, 6, flag),
                _ => Part(format[index], flag, moment),
            };
            if (width > part?.Length)
                result.Append(
                    part is [>= '0' and <= '9', ..] && flag is not ('_' or '-') ? '0' : ' ',
                    width - part.Length
                );
            if (part is null)
                result.Append(format.AsSpan(start, index - start + 1));
            else if (flag == '^' || flag == '#' && "aAbB".Contains(format[index]))
            {
                // The name of a zone can have any length.
                heap.Meter.Loop(part.Length);
                part.AsSpan().ToUpperInvariant(result.Reserve(part.Length));
            }
            else
                result.Append(part);
        }
        return result.Finish();
    }

    private static string? Part(char letter, char flag, DateTimeObject moment)
    {
        DateOnly date = moment.Date;
        long second = moment.OfDay / TimeDeltaObject.Second;
        int hour = (int)(second / 3600);
        int twelve = (hour + 11) % 12 + 1;
        int sunday = (moment.Weekday + 1) % 7;
        return letter switch
        {
            'a' => Weekdays[moment.Weekday][..3],
            'A' => Weekdays[moment.Weekday],
            'b' or 'h' => Months[date.Month - 1][..3],
            'B' => Months[date.Month - 1],
            'c' => Several("%a %b %e %H:%M:%S %Y", moment),
            'C' => Number(date.Year / 100, 1, flag),
            'd' => Number(date.Day, 2, flag),
            'D' or 'x' => Several("%m/%d/%y", moment),
            'e' => Number(date.Day, 2, flag == '\0' ? '_' : flag),
            'F' => Several("%Y-%m-%d", moment),
            'g' => Number(DayObject.IsoWeek(moment.DayNumber).Year % 100, 2, flag),
            'G' => Number(DayObject.IsoWeek(moment.DayNumber).Year, 1, flag),
            'H' => Number(hour, 2, flag),
            'I' => Number(twelve, 2, flag),
            'j' => Number(date.DayOfYear, 3, flag),
            'k' => Number(hour, 2, flag == '\0' ? '_' : flag),
            'l' => Number(twelve, 2, flag == '\0' ? '_' : flag),
            'm' => Number(date.Month, 2, flag),
            'M' => Number(second / 60 % 60, 2, flag),
            'n' => "\n",
            'p' when flag != '#' => hour < 12 ? "AM" : "PM",
            'p' or 'P' => hour < 12 ? "am" : "pm",
            'r' => Several("%I:%M:%S %p", moment),
            'R' => Several("%H:%M", moment),
            's' => Number((moment.Microseconds - DateTimeObject.Epoch) / TimeDeltaObject.Second, 1, flag),
            'S' => Number(second % 60, 2, flag),
            't' => "\t",
            'T' or 'X' => Several("%H:%M:%S", moment),
            'u' => Number(moment.Weekday + 1, 1, flag),
            'U' => Number((date.DayOfYear + 6 - sunday) / 7, 2, flag),
            'V' => Number(DayObject.IsoWeek(moment.DayNumber).Week, 2, flag),
            'w' => Number(sunday, 1, flag),
            'W' => Number((date.DayOfYear + 6 - moment.Weekday) / 7, 2, flag),
            'y' => Number(date.Year % 100, 2, flag),
            'Y' => Number(date.Year, 1, flag),
            '%' => "%",
            _ => null,
        };
    }

    private static string Several(string format, DateTimeObject moment) => Write(Heap.Unlimited(), format, moment);

    [Bounded("The width is at most six.")]
    private static string Number(long number, int width, char flag)
    {
        string digits = number.ToString(CultureInfo.InvariantCulture);
        return flag == '-' ? digits : digits.PadLeft(width, flag == '_' ? ' ' : '0');
    }
}
