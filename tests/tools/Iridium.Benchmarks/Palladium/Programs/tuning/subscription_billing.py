"""Replays subscription events with immutable state: trials, renewals, proration and dunning."""
import calendar
import copy
import random
from collections import Counter
from dataclasses import dataclass, replace
from datetime import date, timedelta
from enum import StrEnum
from typing import Optional

CUSTOMERS = 2200
PLANS = {"basic": 900, "team": 4900, "business": 19900}
TEMPLATE = {"channel": "email", "to": [], "body": {"subject": "", "lines": []}}


class Status(StrEnum):
    TRIAL = "trial"
    ACTIVE = "active"
    PAST_DUE = "past_due"
    CANCELED = "canceled"


@dataclass(frozen=True, slots=True)
class Subscription:
    customer: str
    plan: str
    renews: date
    status: Status = Status.TRIAL
    credit: int = 0
    failures: int = 0


@dataclass(frozen=True)
class Payment:
    day: date
    succeeded: bool


@dataclass(frozen=True)
class PlanChange:
    day: date
    plan: str


@dataclass(frozen=True)
class Cancellation:
    day: date
    reason: Optional[str] = None


def add_month(day):
    year, month = divmod(day.year * 12 + day.month, 12)
    return day.replace(year=year, month=month + 1, day=min(day.day, calendar.monthrange(year, month + 1)[1]))


def next_business_day(day):
    while day.weekday() >= 5:
        day += timedelta(days=1)
    return day


def apply(state, event):
    match event:
        case Payment(succeeded=True):
            due = PLANS[state.plan] - state.credit
            return replace(state, status=Status.ACTIVE, renews=add_month(state.renews), credit=max(0, -due), failures=0), max(0, due)
        case Payment() if state.failures >= 2:
            return replace(state, status=Status.CANCELED), 0
        case Payment():
            return replace(state, status=Status.PAST_DUE, failures=state.failures + 1), 0
        case PlanChange(day, plan) if state.status == Status.ACTIVE:
            unused = (state.renews - day).days
            return replace(state, plan=plan, credit=state.credit + (PLANS[state.plan] - PLANS[plan]) * unused // 30), 0
        case Cancellation():
            return replace(state, status=Status.CANCELED), 0
    return state, 0


def next_event(state, rng):
    roll = rng.random()
    if roll < 0.02:
        return Cancellation(state.renews, "price")
    if roll < 0.12:
        return PlanChange(state.renews - timedelta(days=rng.randint(1, 27)), rng.choice(list(PLANS)))
    return Payment(next_business_day(state.renews + timedelta(days=3 * state.failures)), rng.random() < 0.88)


def notify(state, event):
    message = copy.deepcopy(TEMPLATE)
    message["to"].append(f"{state.customer}@example.com")
    message["body"]["subject"] = f"Your {state.plan.title()} plan is {state.status.replace('_', ' ')}"
    message["body"]["lines"].append(f"As of {event.day:%B %d, %Y}")
    return message


def main():
    rng = random.Random(23)
    revenue, outcomes, messages = Counter(), Counter(), []
    for number in range(CUSTOMERS):
        state = Subscription(f"customer{number}", rng.choice(list(PLANS)), date(2022, 1, 15) + timedelta(rng.randrange(365)))
        while state.status != Status.CANCELED and state.renews < date(2025, 1, 1):
            event = next_event(state, rng)
            updated, charged = apply(state, event)
            revenue[f"{event.day.year}-Q{(event.day.month - 1) // 3 + 1}"] += charged
            if updated != state and updated.status != state.status:
                messages.append(notify(updated, event))
            state = updated
        outcomes[state.status.value] += 1
    for quarter, cents in sorted(revenue.items()):
        print(f"{quarter} {cents / 100:>12,.2f}")
    print(dict(outcomes), len(messages), messages[-1])


if __name__ == "__main__":
    main()
