"""An order. It is charged and shipped; a large one first waits for approval."""
import asyncio
from iridium import call, info, instance

APPROVAL_LIMIT = 5000
THREE_DAYS = 3 * 24 * 60 * 60
CARRIERS = {"UK": "Royal Mail", "Germany": "DHL", "France": "La Poste"}

status = "new"
customer = None
cents = 0
country = None
receipt = None
approved = asyncio.Event()


async def place(name: str, address: str, total: int) -> str:
    """Charges and ships an order, and returns its status."""
    global status, customer, cents, country, receipt
    customer, cents = name, total
    country = address.split(", ")[2]
    if cents > APPROVAL_LIMIT:
        status = "waiting for approval"
        await asyncio.wait_for(approved.wait(), THREE_DAYS)
    receipt = await call(instance("bank").charge, info().key, cents)
    status = "paid"
    carrier = CARRIERS[country]
    print(f"Shipped to {address} with {carrier}")
    status = "shipped"
    return status


def approve():
    """Lets a large order continue."""
    approved.set()
