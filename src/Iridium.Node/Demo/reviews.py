"""Asks for a review some time after each order."""
import asyncio
from host import OrderPlaced
from iridium import Event, on, setting
from shop import send_mail

MINUTES: int = setting(1, "Minutes until the customer is asked", min=0)


@on("order.placed")
async def ask(event: Event[OrderPlaced]):
    # This could be a month. The wait survives a restart, and the loss of its node.
    await asyncio.sleep(MINUTES * 60)
    send_mail(event.data.customer, f"How do you like {event.subject}?")
