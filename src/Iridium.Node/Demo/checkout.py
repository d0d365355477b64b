"""Refuses orders that are too large, while the customer waits."""
from decimal import Decimal
from host import OrderPlaced, Refusal
from iridium import hook, setting

MAXIMUM: Decimal = setting(Decimal("200"), "Largest order that is accepted, in euros")


@hook("order.check")
def check(order: OrderPlaced) -> Refusal | None:
    if order.total > MAXIMUM:
        return Refusal(reason=f"Please call us for an order above {MAXIMUM} euros.")
