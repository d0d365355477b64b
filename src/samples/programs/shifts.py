"""An on-call schedule that gives each person the next working day, skipping weekends and holidays."""
from datetime import date, timedelta

HOLIDAYS = {date(2024, 12, 25), date(2024, 12, 26), date(2025, 1, 1)}


def working_days(start):
    day = start
    while True:
        if day.weekday() < 5 and day not in HOLIDAYS:
            yield day
        day += timedelta(days=1)


def plan(names, start, rounds=1):
    return [(day, name) for _, (day, name) in zip(range(rounds * len(names)), zip(working_days(start), names * rounds))]


if __name__ == "__main__":
    for day, name in plan(["Ada", "Grace", "Linus"], date(2024, 12, 24), rounds=2):
        print(f"{day:%a %d %b %Y}  {name}")

# prints:
# Tue 24 Dec 2024  Ada
# Fri 27 Dec 2024  Grace
# Mon 30 Dec 2024  Linus
# Tue 31 Dec 2024  Ada
# Thu 02 Jan 2025  Grace
# Fri 03 Jan 2025  Linus
