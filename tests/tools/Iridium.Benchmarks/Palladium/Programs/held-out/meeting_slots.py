"""Books meetings into the calendars of people who work in different time zones."""
import bisect
import random
from datetime import datetime, time, timedelta, timezone
from typing import Iterator, NamedTuple

REQUESTS = 2600
START = datetime(2025, 1, 6, tzinfo=timezone.utc)


class Interval(NamedTuple):
    start: datetime
    end: datetime

    @property
    def length(self) -> timedelta:
        return self.end - self.start


class Person:
    def __init__(self, name: str, offset_hours: float):
        self.name = name
        self.zone = timezone(timedelta(hours=offset_hours))
        self.meetings: list[Interval] = []

    def unavailable(self, window: Interval) -> Iterator[Interval]:
        day = window.start.astimezone(self.zone).date() - timedelta(days=1)
        while (morning := datetime.combine(day, time(9), self.zone)) < window.end:
            evening = morning.replace(hour=17, minute=30)
            yield Interval(morning if day.isoweekday() > 5 else evening, morning + timedelta(days=1))
            day += timedelta(days=1)
        first = bisect.bisect_left(self.meetings, window.start, key=lambda meeting: meeting.end)
        for meeting in self.meetings[first:]:
            if meeting.start >= window.end:
                break
            yield meeting


def merge(intervals: list[Interval]) -> list[Interval]:
    merged: list[Interval] = []
    for interval in sorted(intervals):
        if merged and interval.start <= merged[-1].end:
            merged[-1] = merged[-1]._replace(end=max(merged[-1].end, interval.end))
        else:
            merged.append(interval)
    return merged


def find_slot(people: list[Person], window: Interval, length: timedelta) -> Interval | None:
    busy = merge([interval for person in people for interval in person.unavailable(window)])
    for before, after in zip(busy, busy[1:]):
        gap = Interval(max(before.end, window.start), min(after.start, window.end))
        if gap.length >= length:
            return Interval(gap.start.astimezone(timezone.utc), (gap.start + length).astimezone(timezone.utc))
    return None


def main() -> None:
    rng = random.Random(14)
    people = [Person(f"person{n}", rng.choice([0, 1, 1, 2, -5, 5.5])) for n in range(60)]
    invitations, refused, waited = [], 0, timedelta()
    for number in range(REQUESTS):
        asked = datetime.strptime(f"{START + timedelta(minutes=45 * number):%Y-%m-%d %H:%M}", "%Y-%m-%d %H:%M").replace(tzinfo=timezone.utc)
        guests = rng.sample(people, rng.randint(2, 5))
        slot = find_slot(guests, Interval(asked, asked + timedelta(days=4)), timedelta(minutes=rng.choice([30, 45, 60, 90])))
        if slot is None:
            refused += 1
            continue
        waited += slot.start - asked
        for guest in guests:
            bisect.insort(guest.meetings, slot)
            invitations.append(f"{guest.name}: {slot.start.astimezone(guest.zone).strftime('%a %d %b, %H:%M %z')}")
    print(refused, "refused;", len(invitations), "invitations; mean wait", waited // (REQUESTS - refused))
    busiest = max(people, key=lambda person: sum(m.length.total_seconds() for m in person.meetings))
    print(busiest.name, busiest.meetings[-1].start.isoformat(), invitations[-1])


if __name__ == "__main__":
    main()
