import asyncio

import order


async def pay(function, number, cents):
    return "receipt"


def place(address):
    order.call = pay
    return asyncio.run(order.place("ada", address, 900))


def test_an_order_is_shipped():
    assert place("12 Mill Lane, Leeds, UK") == "shipped"


def test_an_address_can_name_a_flat():
    assert place("Flat 3, 12 Mill Lane, Leeds, UK") == "shipped"
