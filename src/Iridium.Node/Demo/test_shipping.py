from decimal import Decimal

import shipping
from iridium import publish


def carriers_for(address):
    carriers = []
    shipping.charge = lambda order, amount: None
    shipping.ship = lambda order, carrier: carriers.append(carrier)
    publish("order.placed", {"customer": "ada", "address": address, "total": Decimal(9)}, subject="order-1")
    return carriers


def test_an_order_is_shipped():
    assert carriers_for("12 Mill Lane, Leeds, UK") == ["Royal Mail"]


def test_an_address_can_name_a_flat():
    assert carriers_for("Flat 3, 12 Mill Lane, Leeds, UK") == ["Royal Mail"]
