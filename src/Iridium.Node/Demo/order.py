"""An order. A large one waits for approval, and expires after three days."""
import asyncio

APPROVAL_LIMIT = 5000
THREE_DAYS = 3 * 24 * 60 * 60

status = "new"
order = None
approved = asyncio.Event()


async def place(customer: str, items: dict[str, int], cents: int):
    global order
    order = {"customer": customer, "items": items, "cents": cents}
    asyncio.create_task(_fulfill())


def approve():
    """Lets a large order ship."""
    approved.set()


async def _fulfill():
    global status
    if order["cents"] > APPROVAL_LIMIT:
        status = "waiting for approval"
        try:
            await asyncio.wait_for(approved.wait(), THREE_DAYS)
        except TimeoutError:
            status = "expired"
            return
    status = "shipped"
    print(f"Shipped {order['items']} to {order['customer']}")
