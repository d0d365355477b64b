using System.Globalization;
using System.Text;
using Iridium.Palladium.Library.Modules.Regex;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>
/// Implements <c>strptime</c>. As in CPython, the format becomes a regular expression, so that both split the input in
/// the same way.
/// </summary>
internal sealed class DateParser
{
    /// <summary>Bounds backtracking, because this match cannot pause. Running out is a mismatch.</summary>
    private const int Steps = 100_000;

    private static readonly Dictionary<char, string> Patterns = new()
    {
        ['d'] = @"3[0-1]|[1-2]\d|0[1-9]|[1-9]| [1-9]",
        ['f'] = "[0-9]{1,6}",
        ['H'] = @"2[0-3]|[0-1]\d|\d",
        ['I'] = "1[0-2]|0[1-9]|[1-9]",
        ['G'] = @"\d\d\d\d",
        ['j'] = @"36[0-6]|3[0-5]\d|[1-2]\d\d|0[1-9]\d|00[1-9]|[1-9]\d|0[1-9]|[1-9]",
        ['m'] = "1[0-2]|0[1-9]|[1-9]",
        ['M'] = @"[0-5]\d|\d",
        ['S'] = @"6[0-1]|[0-5]\d|\d",
        ['U'] = @"5[0-3]|[0-4]\d|\d",
        ['W'] = @"5[0-3]|[0-4]\d|\d",
        ['w'] = "[0-6]",
        ['u'] = "[1-7]",
        ['V'] = @"5[0-3]|0[1-9]|[1-4]\d|\d",
        ['y'] = @"\d\d",
        ['Y'] = @"\d\d\d\d",
        ['z'] = @"[+-]\d\d:?[0-5]\d(:?[0-5]\d(\.\d{1,6})?)?|(?-i:Z)",
        ['A'] = string.Join('|', DateFormat.Weekdays),
        ['a'] = string.Join('|', DateFormat.Weekdays.Select(name => name[..3])),
        ['B'] = string.Join('|', DateFormat.Months),
        ['b'] = string.Join('|', DateFormat.Months.Select(name => name[..3])),
        ['p'] = "am|pm",
        ['Z'] = "utc|gmt",
    };

    private static readonly string[] EquivalentDirectives = ["yY", "HI", "mBb", "Aawu", "UW"];

    private readonly Dictionary<char, string> _found = [];

    /// <summary>It is not thrown, because programs try several formats in turn and a .NET exception is slow.</summary>
    private readonly ProgramError? _mismatch;

    private DateParser(ValueMachine machine, string text, string format)
    {
        Heap heap = machine.Heap;
        heap.Meter.Work(format.Length + text.Length / 8);
        RegexProgram program = PatternObject.Compile(heap.Meter, MakePattern(heap, format), RegexFlags.IgnoreCase);
        RegexSubject subject = RegexSubject.Of(text);
        MatchState state = MatchState.Rent();
        state.Begin(program, 0);
        long steps = Steps;
        int[]? codes = subject.Decode(machine);
        int length = subject.Length(heap);
        MatchOutcome outcome = subject.Search(program, state, MatchKind.Prefix, codes, length, heap.Meter, ref steps);
        heap.Meter.Work(20 + Steps - steps);
        if (outcome != MatchOutcome.Matched)
            _mismatch = ProgramErrors.Value(
                $"time data {Literals.Of(text)} does not match format {Literals.Of(format)}"
            );
        else if (state.Registers[1] != length)
            _mismatch = ProgramErrors.Value(
                $"unconverted data remains: {subject.Slice(heap, state.Registers[1], length).String}"
            );
        if (_mismatch is not null)
        {
            MatchState.Return(state);
            return;
        }
        foreach ((string name, int group) in program.Names)
        {
            // Among equivalent directives, the last one wins.
            foreach (char same in Array.Find(EquivalentDirectives, letters => letters.Contains(name[0])) ?? "")
                _found.Remove(same);
            _found[name[0]] = subject.Slice(heap, state.Registers[2 * group], state.Registers[2 * group + 1]).String!;
        }
        if (_found.TryGetValue('z', out string? zone) && !Ascii.IsValid(zone))
            _found['z'] = WithAsciiDigits(zone);
        MatchState.Return(state);
    }

    /// <summary>The parsed UTC offset, or null if there was none.</summary>
    public long? Offset { get; private set; }

    public string? ZoneName { get; private set; }

    /// <returns>Null if the input does not match the format. The call has then raised a ValueError.</returns>
    /// <exception cref="ProgramError">The input is not a valid time.</exception>
    public static DateTimeObject? Parse(ref NativeCall call, int first, out string? zoneName)
    {
        var parser = new DateParser(call.Machine, call.String(first), call.String(first + 1));
        if (parser._mismatch is { } mismatch)
        {
            zoneName = null;
            call.Raise(mismatch.Raised);
            return null;
        }
        int day = parser.ReadDay();
        long clock = parser.ReadClock();
        parser.ReadZone();
        zoneName = parser.ZoneName;
        ZoneObject? zone =
            parser.Offset is not { } offset ? null
            : offset == 0 && parser.ZoneName is null ? FixedZone.Utc
            : new FixedZone(offset, parser.ZoneName);
        return new DateTimeObject(day * TimeDeltaObject.Day + clock, zone);
    }

    [Bounded("The pattern of an offset matches at most 16 characters.")]
    private static string WithAsciiDigits(string offset) =>
        string.Concat(
            offset
                .EnumerateRunes()
                .Select(one => (char)(one.IsAscii ? one.Value : '0' + (int)Rune.GetNumericValue(one)))
        );

    private static string MakePattern(Heap heap, string format)
    {
        heap.Meter.TakeScratch(32L * format.Length);
        var pattern = new Formatting.TextBuffer(heap);
        string expanded = format
            .Replace("%c", "%a %b %d %H:%M:%S %Y")
            .Replace("%x", "%m/%d/%y")
            .Replace("%X", "%H:%M:%S");
        for (int index = 0; index < expanded.Length; index++)
        {
            char character = expanded[index];
            if (char.IsWhiteSpace(character))
            {
                while (index + 1 < expanded.Length && char.IsWhiteSpace(expanded[index + 1]))
                    index++;
                pattern.Append(@"\s+");
            }
            else if (character != '%')
            {
                if (@"\.^$*+?(){}[]|".Contains(character))
                    pattern.Append('\\');
                pattern.Append(character);
            }
            else
            {
                index++;
                if (index == expanded.Length)
                    throw ProgramErrors.Value($"stray % in format {Literals.Of(format)}");
                if (expanded[index] == '%')
                    pattern.Append('%');
                else if (Patterns.TryGetValue(expanded[index], out string? part))
                    pattern.Append($"(?P<{expanded[index]}>{part})");
                else
                    throw ProgramErrors.Value(
                        $"'{expanded[index]}' is a bad directive in format {Literals.Of(format)}"
                    );
            }
        }
        return pattern.Finish();
    }

    [Bounded("No pattern of a directive matches more than 16 characters.")]
    private int Number(char letter, int otherwise) =>
        _found.TryGetValue(letter, out string? text)
            ? text.TrimStart()
                .EnumerateRunes()
                .Aggregate(0, (number, digit) => 10 * number + (int)Rune.GetNumericValue(digit))
            : otherwise;

    private int ReadDay()
    {
        int year = Number('Y', -1);
        if (year < 0 && _found.ContainsKey('y'))
            year = Number('y', 0) + (Number('y', 0) <= 68 ? 2000 : 1900);
        int weekday = ReadWeekday();
        CheckIsoWeek(year, weekday);
        if (_found.ContainsKey('V') && !_found.ContainsKey('U') && !_found.ContainsKey('W'))
            return DayObject.DayOfIsoWeek(Number('G', 0), Number('V', 0), weekday + 1);
        int month = Number('m', FindName('B', DateFormat.Months, FindName('b', DateFormat.Months, 0)) + 1);
        if (year < 0)
            year = 1900;
        if (_found.ContainsKey('j'))
            return DayObject.CheckDay(DayObject.DayOf(year, 1, 1) + Number('j', 1) - 1);
        char weeks = _found.ContainsKey('U') ? 'U' : 'W';
        if (!_found.ContainsKey(weeks) || weekday < 0)
            return DayObject.DayOf(year, month, Number('d', 1));
        // Weeks are counted from the first Sunday or Monday.
        int first = DayObject.DayOf(year, 1, 1);
        int shift = weeks == 'U' ? 1 : 0;
        int before = (7 - (first + shift) % 7) % 7;
        int week = Math.Max(Number(weeks, 0), before == 0 ? 1 : 0);
        return DayObject.CheckDay(first + before + (week - 1) * 7 + (weekday + shift) % 7);
    }

    private void CheckIsoWeek(int year, int weekday)
    {
        const string Weekday = "and a weekday directive ('%A', '%a', '%w', or '%u').";
        bool hasWeek = _found.ContainsKey('V');
        if (_found.ContainsKey('G'))
        {
            if (_found.ContainsKey('j'))
                throw ProgramErrors.Value(
                    "Day of the year directive '%j' is not compatible with ISO year directive '%G'. Use '%Y' instead."
                );
            if (!hasWeek || weekday < 0)
                throw ProgramErrors.Value(
                    $"ISO year directive '%G' must be used with the ISO week directive '%V' {Weekday}"
                );
        }
        else if (hasWeek)
        {
            throw ProgramErrors.Value(
                year < 0 || weekday < 0
                    ? $"ISO week directive '%V' must be used with the ISO year directive '%G' {Weekday}"
                    : "ISO week directive '%V' is incompatible with the year directive '%Y'. "
                        + "Use the ISO year '%G' instead."
            );
        }
    }

    private int ReadWeekday() =>
        _found.ContainsKey('u') ? Number('u', 1) - 1
        : _found.ContainsKey('w') ? (Number('w', 0) + 6) % 7
        : FindName('A', DateFormat.Weekdays, FindName('a', DateFormat.Weekdays, -1));

    private int FindName(char letter, string[] names, int otherwise) =>
        !_found.TryGetValue(letter, out string? text)
            ? otherwise
            : Array.FindIndex(names, name => name.StartsWith(text, StringComparison.OrdinalIgnoreCase));

    [Bounded("No pattern of a directive matches more than 16 characters.")]
    private long ReadClock()
    {
        int hour = Number('H', 0);
        if (_found.ContainsKey('I'))
        {
            hour = Number('I', 0) % 12;
            if (_found.TryGetValue('p', out string? half) && half.StartsWith('p') | half.StartsWith('P'))
                hour += 12;
        }
        int fraction = _found.TryGetValue('f', out string? digits)
            ? int.Parse((digits + "000000")[..6], CultureInfo.InvariantCulture)
            : 0;
        return TimeObject.Of(hour, Number('M', 0), Number('S', 0), fraction);
    }

    [Bounded("No pattern of a directive matches more than 16 characters.")]
    private void ReadZone()
    {
        if (_found.TryGetValue('Z', out string? name))
            ZoneName = name.ToUpperInvariant();
        if (!_found.TryGetValue('z', out string? text))
            return;
        Offset = 0;
        if (text == "Z")
            return;
        string digits = text[1..].Replace(":", "").Replace(".", "") + "00000000";
        long seconds =
            int.Parse(digits[..2], CultureInfo.InvariantCulture) * 3600L
            + int.Parse(digits[2..4], CultureInfo.InvariantCulture) * 60
            + int.Parse(digits[4..6], CultureInfo.InvariantCulture);
        long offset = seconds * TimeDeltaObject.Second + int.Parse(digits[6..12], CultureInfo.InvariantCulture);
        Offset = text[0] == '-' ? -offset : offset;
        if (offset >= TimeDeltaObject.Day)
            throw DateTimeModule.InvalidOffset(TimeDeltaObject.Of(0, Offset.Value));
    }
}
