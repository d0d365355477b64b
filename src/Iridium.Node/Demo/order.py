"""An order. A large one waits for approval, and expires after three days."""
from iridium import send

APPROVAL_LIMIT = 5000
THREE_DAYS = 3 * 24 * 60 * 60

status = "new"
order = None


def place(customer: str, items: dict[str, int], cents: int) -> str:
    global order, status
    order = {"customer": customer, "items": items, "cents": cents}
    if cents <= APPROVAL_LIMIT:
        return approve()
    status = "waiting for approval"
    send(_expire, after=THREE_DAYS)
    return status


def approve() -> str:
    """Ships the order."""
    global status
    if status in ("new", "waiting for approval"):
        status = "shipped"
        print(f"Shipped {order['items']} to {order['customer']}")
    return status


def _expire():
    global status
    if status == "waiting for approval":
        status = "expired"
