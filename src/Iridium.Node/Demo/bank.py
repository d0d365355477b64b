"""Stands in for a payment provider. It charges whenever it is asked, and notes every order that pays twice."""

charged_twice = []
charges = {}


def charge(order: str, cents: int) -> str:
    """Charges for an order, and returns the receipt."""
    if order in charges:
        charged_twice.append(order)
    charges[order] = charges.get(order, 0) + cents
    return f"receipt for {order}"
