using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>The base of <c>date</c> and its subclass <c>datetime</c>.</summary>
internal abstract class DayObject(ClassObject type) : LibraryObject(type)
{
    /// <summary>The days in the years 1 to 9999, which is CPython's <c>date.max.toordinal()</c>.</summary>
    public const int MaxDays = 3_652_059;

    /// <summary>The days since January 1 of year 1.</summary>
    public abstract int DayNumber { get; }

    public DateOnly Date => DateOnly.FromDayNumber(DayNumber);

    /// <summary>The day of the week, where Monday is 0.</summary>
    public int Weekday => DayNumber % 7;

    /// <summary>The result of <c>str</c>.</summary>
    public abstract string Text { get; }

    /// <exception cref="ProgramError">There is no such day.</exception>
    public static int DayOf(long year, long month, long day) =>
        TryFindDay(year, month, day, out int dayNumber, out string? error)
            ? dayNumber
            : throw ProgramErrors.Value(error);

    /// <summary>
    /// Like <see cref="DayOf"/>, but gives the message of the ValueError. Programs validate dates by catching that
    /// error, and a .NET exception takes microseconds.
    /// </summary>
    public static bool TryFindDay(
        long year,
        long month,
        long day,
        out int dayNumber,
        [NotNullWhen(false)] out string? error
    )
    {
        error =
            year is < 1 or > 9999 ? string.Create(CultureInfo.InvariantCulture, $"year {year} is out of range")
            : month is < 1 or > 12 ? "month must be in 1..12"
            : day < 1 || day > DateTime.DaysInMonth((int)year, (int)month) ? "day is out of range for month"
            : null;
        dayNumber = error is null ? new DateOnly((int)year, (int)month, (int)day).DayNumber : 0;
        return error is null;
    }

    /// <summary>The year, week and weekday of ISO 8601, each from 1.</summary>
    public static (int Year, int Week, int Weekday) IsoWeek(int dayNumber)
    {
        // A week belongs to the year that its Thursday is in.
        int thursday = dayNumber - dayNumber % 7 + 3;
        int year = thursday >= MaxDays ? 10_000 : DateOnly.FromDayNumber(Math.Max(0, thursday)).Year;
        int first = year == 10_000 ? MaxDays : new DateOnly(year, 1, 1).DayNumber;
        return (year, (thursday - first) / 7 + 1, dayNumber % 7 + 1);
    }

    /// <exception cref="ProgramError">There is no such week or day.</exception>
    public static int DayOfIsoWeek(long year, long week, long weekday)
    {
        if (year is < 1 or > 9999)
            throw ProgramErrors.Value($"Year is out of range: {year}");
        int fourth = new DateOnly((int)year, 1, 4).DayNumber;
        int monday = fourth - fourth % 7;
        bool isLong = week == 53 && IsoWeek(monday + 52 * 7).Year == year;
        if (week is < 1 or > 52 && !isLong)
            throw ProgramErrors.Value($"Invalid week: {week}");
        if (weekday is < 1 or > 7)
            throw ProgramErrors.Value($"Invalid weekday: {weekday} (range is [1, 7])");
        return CheckDay(monday + (week - 1) * 7 + weekday - 1);
    }

    public static int CheckDay(long dayNumber) =>
        dayNumber >= 0 && dayNumber < MaxDays
            ? (int)dayNumber
            : throw ProgramErrors.Overflow("date value out of range");
}

/// <summary>A <c>date</c>.</summary>
internal sealed class DateObject(int dayNumber) : DayObject(Type)
{
    private int _day = dayNumber;

    public static ClassObject Type { get; } = new("date", "datetime", Classes.Object, () => new DateObject(0));

    public override int DayNumber => _day;

    public override string Text => Date.ToString("O", CultureInfo.InvariantCulture);

    public override void VisitFields(IFieldVisitor fields) => fields.Visit(ref _day);

    public override long? Hash(Heap heap, int seed) => _day * 7919L;

    internal override int CompareFreely(HeapObject other) =>
        other is DateObject date ? _day.CompareTo(date._day) : Unordered;
}
