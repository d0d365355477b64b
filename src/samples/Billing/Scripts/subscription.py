"""One customer's subscription. Each merchant can deploy its own version."""
from datetime import timedelta
from decimal import Decimal

from iridium import HostError, info, send
from payments import charge

PRICES = {"basic": Decimal("9.00"), "pro": Decimal("29.00")}

plan = None
status = "new"


def subscribe(name: str) -> str:
    """Starts a plan and charges it now, or changes the plan from the next renewal."""
    global plan
    if name not in PRICES:
        raise ValueError(f"there is no plan {name}")
    plan = name
    if status == "new":
        _renew()
    return status


def _renew():
    global status
    try:
        charge(info().key, PRICES[plan])
        status, wait = "active", timedelta(days=30)
    except HostError as error:
        print(f"The charge failed: {error}")
        status, wait = "past due", timedelta(days=3)
    send(_renew, after=wait)
