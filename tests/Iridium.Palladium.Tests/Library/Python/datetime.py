import copy
import time
from datetime import UTC, date, datetime, timedelta, tzinfo
from zoneinfo import ZoneInfo


def attempt(action):
    try:
        return action()
    except Exception as error:
        return f"{type(error).__name__}: {error}"


class Seasons(tzinfo):
    def utcoffset(self, dt): return timedelta(hours=1) + self.dst(dt)
    def dst(self, dt): return timedelta(hours=dt.replace(month=4, day=1) <= dt < dt.replace(month=11, day=1))
    def __repr__(self): return "Seasons()"


class Workday(date):
    def __str__(self): return "work"


summer = datetime(2024, 7, 1, 12, tzinfo=UTC).astimezone(Seasons())
print(repr(summer), summer + timedelta(days=180), summer in {summer.astimezone(UTC)}, attempt(summer.tzname))
print([Workday(2024, 1, 1) + timedelta(1), Workday.fromordinal(9).replace(year=5)], f"{Workday(1, 1, 1)}")
print(datetime(2024, 4, 1, tzinfo=ZoneInfo("Europe/Berlin")) - datetime(2024, 3, 1, tzinfo=ZoneInfo("Europe/Berlin")))
print(copy.replace(summer, hour=1), attempt(lambda: summer.replace(day=None)), summer.strftime("%4d %#b"))
print(datetime.fromisoformat("2024-01-01 10:00:00 +0100"), attempt(lambda: datetime.fromtimestamp(17e17)))
print(time.mktime((2024, 14, 35, 25, 0, 0, 0, 0, -1)), time.strftime("%Z %z", time.gmtime(0)),
      time.strptime("+0100", "%z").tm_gmtoff)


import datetime as dates
import decimal


class OwnZone(dates.tzinfo):
    def utcoffset(self, moment): return dates.timedelta(0)
    def dst(self, moment): return None
    def tzname(self, moment): return "own"
    def __repr__(self): return "OwnZone()"


for own in dates.datetime(2020, 1, 1, tzinfo=OwnZone()), dates.time(1, tzinfo=OwnZone()):
    print([1, own, 2], {"a": own}, own, repr(own), f"<{own}|{own!r}|{own:%Z}|{[own]}>", "<%s %r>" % (own, own), "<{} {!r}>".format(own, own))
print(decimal.Decimal("1.5").__reduce_ex__(2), dates.timedelta(1, 2).__reduce__())
