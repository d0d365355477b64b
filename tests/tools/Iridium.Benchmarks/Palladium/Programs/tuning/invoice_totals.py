"""Prices invoices in decimal arithmetic: volume discounts, tax by rate, currency, and instalments."""
from __future__ import annotations

import random
from collections import defaultdict
from dataclasses import asdict, dataclass, field
from decimal import ROUND_DOWN, ROUND_HALF_UP, Decimal
from enum import Enum

INVOICES = 10500
CENT = Decimal("0.01")
EXCHANGE = {"EUR": Decimal(1), "USD": Decimal("1.0843"), "CHF": Decimal("0.9412")}
TIERS = [(100, Decimal("0.15")), (25, Decimal("0.08")), (10, Decimal("0.03"))]


class Tax(Enum):
    STANDARD = Decimal("0.19")
    REDUCED = Decimal("0.07")
    EXEMPT = Decimal("0")


def money(amount: Decimal) -> Decimal:
    return amount.quantize(CENT, rounding=ROUND_HALF_UP)


@dataclass(frozen=True)
class Line:
    sku: str
    quantity: int
    unit_price: Decimal
    tax: Tax = Tax.STANDARD

    def __post_init__(self) -> None:
        if self.quantity <= 0:
            raise ValueError(f"{self.sku}: the quantity must be positive")

    @property
    def net(self) -> Decimal:
        discount = next((rate for minimum, rate in TIERS if self.quantity >= minimum), Decimal(0))
        return money(self.unit_price * self.quantity * (1 - discount))


@dataclass
class Totals:
    net: Decimal
    tax: Decimal
    gross: Decimal
    instalments: list[Decimal]


@dataclass
class Invoice:
    number: str
    currency: str
    lines: list[Line] = field(default_factory=list)

    def totals(self, parts: int) -> Totals:
        by_rate: dict[Tax, Decimal] = defaultdict(Decimal)
        for line in self.lines:
            by_rate[line.tax] += line.net
        rate = EXCHANGE[self.currency]
        net = money(sum(by_rate.values(), Decimal(0)) * rate)
        tax = money(sum((money(amount * kind.value) for kind, amount in by_rate.items()), Decimal(0)) * rate)
        return Totals(net, tax, net + tax, split(net + tax, parts))

    def render(self) -> str:
        rows = [f"{line.sku:<10}{line.quantity:>5} x {line.unit_price:>8} {line.net:>12,.2f}" for line in self.lines]
        return "\n".join([f"Invoice {self.number}", "-" * 39, *rows])


def split(amount: Decimal, parts: int) -> list[Decimal]:
    share = (amount / parts).quantize(CENT, rounding=ROUND_DOWN)
    extra = int((amount - share * parts) / CENT)
    return [share + CENT if index < extra else share for index in range(parts)]


def main() -> None:
    rng = random.Random(11)
    catalog = [(f"SKU-{n:04}", Decimal(rng.randint(50, 30000)) / 100, rng.choice(list(Tax))) for n in range(200)]
    revenue = {currency: Decimal(0) for currency in EXCHANGE}
    rejected = characters = 0
    for number in range(INVOICES):
        invoice = Invoice(f"2025-{number:05}", rng.choice(list(EXCHANGE)))
        for sku, price, tax in rng.sample(catalog, rng.randint(1, 12)):
            try:
                invoice.lines.append(Line(sku, int(rng.random() ** 2 * 150), price, tax))
            except ValueError:
                rejected += 1
        totals = invoice.totals(parts=rng.choice([1, 3, 6]))
        assert sum(totals.instalments) == totals.gross
        revenue[invoice.currency] += asdict(totals)["gross"]
        characters += len(invoice.render())
    print(invoice.render(), totals, sep="\n")
    print({currency: str(amount) for currency, amount in revenue.items()}, rejected, characters)


if __name__ == "__main__":
    main()
