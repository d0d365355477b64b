from datetime import date as _date, timedelta as _timedelta

day_name = ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"]
day_abbr = [name[:3] for name in day_name]
month_name = ["", "January", "February", "March", "April", "May", "June", "July", "August", "September", "October",
              "November", "December"]
month_abbr = [name[:3] for name in month_name]
mdays = [0, 31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]


class _Names(type):
    """A minimal enum, so that a program that only needs a month's length does not include `enum`."""

    def __call__(cls, value):
        if value not in range(len(cls._names)) or not cls._names[value]:
            raise ValueError(f"{value!r} is not a valid {cls.__name__}")
        return cls[cls._names[value].upper()]

    def __iter__(cls): return iter(cls.__members__.values())
    def __len__(cls): return len(cls.__members__)
    def __getitem__(cls, name): return cls.__members__[name]


class _Named(int, metaclass=_Names):
    name = property(lambda self: self._names[self].upper())
    value = property(int)

    def __init_subclass__(cls):
        cls.__members__ = {name.upper(): int.__new__(cls, value) for value, name in enumerate(cls._names) if name}
        for name, member in cls.__members__.items():
            setattr(cls, name, member)

    def __repr__(self): return "calendar." + self.name
    def __str__(self): return int.__repr__(self)


class Day(_Named):
    _names = day_name


class Month(_Named):
    _names = month_name


MONDAY, TUESDAY, WEDNESDAY, THURSDAY, FRIDAY, SATURDAY, SUNDAY = Day
JANUARY, FEBRUARY, MARCH, APRIL, MAY, JUNE, JULY, AUGUST, SEPTEMBER, OCTOBER, NOVEMBER, DECEMBER = Month


class IllegalMonthError(ValueError):
    def __init__(self, month):
        self.month = month

    def __str__(self):
        return f"bad month number {self.month!r}; must be 1-12"


class IllegalWeekdayError(ValueError):
    def __init__(self, weekday):
        self.weekday = weekday

    def __str__(self):
        return f"bad weekday number {self.weekday!r}; must be 0 (Monday) to 6 (Sunday)"


def isleap(year):
    return year % 4 == 0 and (year % 100 != 0 or year % 400 == 0)


def leapdays(y1, y2):
    """Counts the leap years from y1 up to, but not including, y2."""
    def before(year):
        year -= 1
        return year // 4 - year // 100 + year // 400
    return before(y2) - before(y1)


_days = tuple(Day)


def weekday(year, month, day):
    if not 1 <= year <= 9999:
        year = 2000 + year % 400
    return _days[_date(year, month, day).weekday()]


def monthrange(year, month):
    """Returns the weekday of the month's first day and its number of days."""
    if not 1 <= month <= 12:
        raise IllegalMonthError(month)
    days = mdays[month] + (month == 2 and isleap(year))
    return weekday(year, month, 1), days


class Calendar:
    """The days of months and years, in weeks."""

    def __init__(self, firstweekday=0):
        self.firstweekday = firstweekday

    def getfirstweekday(self):
        return self.firstweekday % 7

    def setfirstweekday(self, firstweekday):
        self.firstweekday = firstweekday

    def iterweekdays(self):
        for day in range(7):
            yield (self.firstweekday + day) % 7

    def itermonthdays(self, year, month):
        """Yields day numbers in whole weeks, with 0 for days in other months."""
        first, days = monthrange(year, month)
        before = (first - self.firstweekday) % 7
        yield from [0] * before
        yield from range(1, days + 1)
        yield from [0] * (-(before + days) % 7)

    def itermonthdays2(self, year, month):
        for place, day in enumerate(self.itermonthdays(year, month), self.firstweekday):
            yield day, place % 7

    def itermonthdates(self, year, month):
        first, days = monthrange(year, month)
        before = (first - self.firstweekday) % 7
        start = _date(year, month, 1)
        for day in range(-before, days + -(before + days) % 7):
            yield start + _timedelta(days=day)

    def itermonthdays3(self, year, month):
        return ((day.year, day.month, day.day) for day in self.itermonthdates(year, month))

    def itermonthdays4(self, year, month):
        return ((day.year, day.month, day.day, day.weekday()) for day in self.itermonthdates(year, month))

    def monthdatescalendar(self, year, month):
        return _weeks(self.itermonthdates(year, month))

    def monthdays2calendar(self, year, month):
        return _weeks(self.itermonthdays2(year, month))

    def monthdayscalendar(self, year, month):
        return _weeks(self.itermonthdays(year, month))

    def yeardatescalendar(self, year, width=3):
        return _rows([self.monthdatescalendar(year, month) for month in range(1, 13)], width)

    def yeardays2calendar(self, year, width=3):
        return _rows([self.monthdays2calendar(year, month) for month in range(1, 13)], width)

    def yeardayscalendar(self, year, width=3):
        return _rows([self.monthdayscalendar(year, month) for month in range(1, 13)], width)


def _weeks(days):
    return _rows(list(days), 7)


def _rows(items, width):
    return [items[start:start + width] for start in range(0, len(items), width)]


class TextCalendar(Calendar):
    def formatday(self, day, weekday, width):
        return ("" if day == 0 else "%2i" % day).center(width)

    def formatweek(self, theweek, width):
        return " ".join(self.formatday(day, weekday, width) for day, weekday in theweek)

    def prweek(self, theweek, width):
        print(self.formatweek(theweek, width), end="")

    def formatweekday(self, day, width):
        return (day_name if width >= 9 else day_abbr)[day][:width].center(width)

    def formatweekheader(self, width):
        return " ".join(self.formatweekday(day, width) for day in self.iterweekdays())

    def formatmonthname(self, theyear, themonth, width, withyear=True):
        name = month_name[themonth]
        return (f"{name} {theyear!r}" if withyear else name).center(width)

    def formatmonth(self, theyear, themonth, w=0, l=0):
        w, l = max(2, w), max(1, l)
        lines = [self.formatmonthname(theyear, themonth, 7 * (w + 1) - 1), self.formatweekheader(w)]
        lines += [self.formatweek(week, w) for week in self.monthdays2calendar(theyear, themonth)]
        return "".join(line.rstrip() + "\n" * l for line in lines)

    def prmonth(self, theyear, themonth, w=0, l=0):
        print(self.formatmonth(theyear, themonth, w, l), end="")

    def formatyear(self, theyear, w=2, l=1, c=6, m=3):
        w, l, c = max(2, w), max(1, l), max(2, c)
        width = (w + 1) * 7 - 1
        gap = " " * c
        text = repr(theyear).center(width * m + c * (m - 1)).rstrip() + "\n" * l
        months = [self.monthdays2calendar(theyear, month) for month in range(1, 13)]
        for start in range(0, 12, m):
            row = range(start + 1, min(start + m + 1, 13))
            text += "\n" * l
            text += gap.join(self.formatmonthname(theyear, month, width, False) for month in row).rstrip() + "\n" * l
            text += gap.join(self.formatweekheader(w) for month in row).rstrip() + "\n" * l
            for week in range(max(len(months[month - 1]) for month in row)):
                weeks = [months[month - 1][week:week + 1] for month in row]
                text += gap.join(self.formatweek(found[0], w) if found else " " * width
                                 for found in weeks).rstrip() + "\n" * l
        return text

    def pryear(self, theyear, w=0, l=0, c=6, m=3):
        print(self.formatyear(theyear, w, l, c, m), end="")


_text = TextCalendar()
firstweekday = _text.getfirstweekday
monthcalendar = _text.monthdayscalendar
month = _text.formatmonth
prmonth = _text.prmonth
calendar = _text.formatyear
prcal = _text.pryear
weekheader = _text.formatweekheader


def setfirstweekday(firstweekday):
    if not 0 <= firstweekday <= 6:
        raise IllegalWeekdayError(firstweekday)
    _text.firstweekday = firstweekday


def timegm(tuple):
    """Converts a result of time.gmtime() to seconds since 1970."""
    year, month, day, hour, minute, second = tuple[:6]
    days = _date(year, month, 1).toordinal() - _date(1970, 1, 1).toordinal() + day - 1
    return ((days * 24 + hour) * 60 + minute) * 60 + second
