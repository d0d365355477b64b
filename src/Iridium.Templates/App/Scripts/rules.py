"""Thank each buyer, and ask how they like their order."""
import asyncio
from buyers import notify
from host import OrderPlaced
from iridium import Event, on, setting

MINUTES: int = setting(1, "Minutes until the question")
orders = 0  # Each buyer has an instance of this script, with its own variables.

@on("order.placed", per="subject")
async def thank(event: Event[OrderPlaced]):
    global orders
    orders += 1
    notify(event.subject, f"Thank you for order number {orders}.")
    await asyncio.sleep(MINUTES * 60)  # This could be a month. It survives restarts.
    notify(event.subject, f"How do you like your {event.data.item}?")
