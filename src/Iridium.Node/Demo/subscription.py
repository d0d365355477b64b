"""A tea subscription. In this demo, a month lasts twenty seconds."""
from iridium import send

MONTH = 20
PLANS = {"small": 900, "large": 2400}
COUPONS = {"WELCOME20": 20, "FRIEND10": 10}

plan = None
discount = 0
invoices = []


def subscribe(name: str):
    """Starts the plan small or large."""
    global plan
    if plan is None:
        send(_every_month, after=MONTH)
    plan = name


def apply_coupon(code: str):
    """Takes a percentage off every invoice."""
    global discount
    discount = COUPONS[code]


def renew() -> int:
    """Charges for one month, and returns the amount in cents."""
    cents = _price()
    if cents < 0:
        raise ValueError(f"cannot charge {cents} cents")
    invoices.append(cents)
    print(f"Charged {cents / 100:.2f} for the {plan} plan")
    return cents


def _price():
    base = PLANS[plan]
    return round(base * (1 - discount))


def _every_month():
    send(_every_month, after=MONTH)
    renew()
