"""Refuse orders of items that are sold out."""
from host import OrderPlaced, Refusal
from iridium import hook, setting

SOLD_OUT: list[str] = setting(["cake"], "Items that are sold out")

@hook("order.check")
def check(order: OrderPlaced) -> Refusal | None:
    if order.item in SOLD_OUT:
        return Refusal(reason=f"We have no more {order.item}.")
