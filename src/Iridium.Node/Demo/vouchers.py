"""Thanks the customers of large orders with a voucher."""
from decimal import Decimal
from host import OrderPlaced
from iridium import Event, on, setting
from shop import send_voucher

MINIMUM: Decimal = setting(Decimal("80"), "Smallest order that earns a voucher, in euros")
PERCENT: int = setting(10, "Discount, in percent", min=1, max=100)


@on("order.placed")
def reward(event: Event[OrderPlaced]):
    if event.data.total >= MINIMUM:
        send_voucher(event.data.customer, PERCENT)
