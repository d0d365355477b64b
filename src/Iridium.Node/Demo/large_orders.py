"""Tell me about large orders

Sends you a mail whenever an order reaches an amount that you choose.
"""
from decimal import Decimal
from host import OrderPlaced
from iridium import Event, on, setting
from shop import send_mail

AMOUNT: Decimal = setting(Decimal("95"), "Smallest order to report, in euros", min=0)
RECIPIENTS: list[str] = setting(["owner@example.com"], "Who gets the mail", required=True)


@on("order.placed")
def report(event: Event[OrderPlaced]):
    if event.data.total >= AMOUNT:
        for recipient in RECIPIENTS:
            send_mail(recipient, f"{event.data.customer} has ordered for {event.data.total} euros.")
