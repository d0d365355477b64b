import asyncio
from dataclasses import dataclass
from decimal import Decimal
from iridium import migration, send

FEE = Decimal("3.00")


@dataclass
class Line:
    item: str
    price: Decimal


lines = []
log = []
approved = asyncio.Event()


def add(item, price):
    lines.append(Line(item, Decimal(price)))
    return len(lines)


def total():
    return str(sum(line.price for line in lines) + FEE)


async def place():
    await asyncio.wait_for(approved.wait(), timeout=90 * 365 * 86400)
    log.append(f"placed by v3 for {total()}")


def approve():
    approved.set()


def remind_later():
    send(remind, after=90 * 365 * 86400)


def remind():
    log.append("reminded")


def show():
    return log


@migration
def second(old):
    log.append("second")


@migration
def third(old):
    log.append("third")
