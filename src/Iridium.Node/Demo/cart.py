"""A customer's shopping cart. Each key is one customer: cart/ada."""
from iridium import info, instance, send

PRICES = {"tea": 450, "coffee": 890, "mug": 1200, "kettle": 3900}

items = {}
orders = 0


def add(item: str, count: int = 1) -> int:
    """Adds tea, coffee, a mug or a kettle, and returns the total in cents."""
    if item not in PRICES:
        raise ValueError(f"we do not sell {item}")
    items[item] = items.get(item, 0) + count
    return total()


def total() -> int:
    """Returns the total in cents."""
    return sum(PRICES[item] * count for item, count in items.items())


def checkout(address: str = "12 Mill Lane, Leeds, UK") -> str:
    """Places an order for everything in the cart, and returns its number."""
    global orders
    orders += 1
    number = f"{info().key}-{orders}"
    send(instance("order", number).place, info().key, address, total())
    print(f"Placed order {number} for {total() / 100:.2f}")
    items.clear()
    return number
