"""Turns time sheets into pay slips: overtime, progressive tax, and totals along the reporting lines."""
import random
from collections import defaultdict
from dataclasses import asdict, dataclass
from enum import Enum

WEEKS = 104
BRACKETS = [(12_000, 0.0), (30_000, 0.18), (65_000, 0.30), (float("inf"), 0.42)]


class Contract(Enum):
    SALARIED = "salaried"
    HOURLY = "hourly"
    CONTRACTOR = "contractor"


@dataclass
class Employee:
    id: int
    name: str
    manager: int | None
    contract: Contract
    rate: float
    pension: float = 0.04


@dataclass(order=True)
class Slip:
    net: float
    gross: float
    tax: float
    employee: int


def minutes(clock):
    hours, mins = map(int, clock.split(":"))
    return hours * 60 + mins


def hours_worked(sheet):
    days = []
    for shift in sheet.split(";"):
        start, _, end = shift.partition("-")
        worked = (minutes(end) - minutes(start)) % 1440
        days.append((worked - (30 if worked > 360 else 0)) / 60)
    return days


def annual_tax(income):
    tax, lower = 0.0, 0
    for upper, rate in BRACKETS:
        if income <= lower:
            break
        tax += (min(income, upper) - lower) * rate
        lower = upper
    return tax


def pay(employee, sheet):
    days = hours_worked(sheet)
    if employee.contract == Contract.SALARIED:
        gross = employee.rate * 40
    elif employee.contract == Contract.HOURLY:
        overtime = max(sum(max(0, day - 8) for day in days), sum(days) - 40)
        gross = employee.rate * (sum(days) + 0.5 * overtime)
    else:
        gross = employee.rate * sum(days)
    if employee.contract is Contract.CONTRACTOR:
        return Slip(round(gross, 2), round(gross, 2), 0.0, employee.id)
    taxable = gross * (1 - employee.pension)
    tax = round(annual_tax(taxable * 52) / 52, 2)
    return Slip(net=round(taxable - tax, 2), gross=round(gross, 2), tax=tax, employee=employee.id)


def team_cost(manager, reports, costs):
    return costs[manager] + sum(team_cost(report, reports, costs) for report in reports[manager])


def main():
    rng = random.Random(16)
    staff = [Employee(n, f"Employee {n}", (n - 1) // 5 if n else None, rng.choice(list(Contract)), rng.randint(15, 70)) for n in range(400)]
    shifts = [f"{start:02d}:{m:02d}-{(start + length) % 24:02d}:00" for start in (6, 9, 14, 22) for m in (0, 15, 30) for length in (5, 8, 9, 11)]
    reports, costs, totals = defaultdict(list), defaultdict(float), defaultdict(float)
    for employee in staff:
        reports[employee.manager].append(employee.id)
    printed = 0
    for week in range(1, WEEKS + 1):
        slips = sorted(pay(employee, ";".join(rng.choices(shifts, k=5))) for employee in staff)
        for slip in slips:
            costs[slip.employee] += slip.gross
            for name, amount in asdict(slip).items():
                totals[name] += amount
            printed += len(f"Week {week:>2} | {staff[slip.employee].name:<14} | {slip.gross:>9,.2f} | {slip.tax:>8.2f} | {slip.net:>9,.2f}")
    print(f"gross {totals['gross']:,.2f}, tax {totals['tax']:,.2f}, median {slips[len(slips) // 2]}, {printed} characters")
    print([round(team_cost(head, reports, costs)) for head in reports[0]])


if __name__ == "__main__":
    main()
