from datetime import timedelta

import subscription
from iridium import HostError, testing


def test_a_year_has_thirteen_charges():
    amounts = []
    subscription.charge = lambda customer, amount: amounts.append(amount)
    subscription.subscribe("basic")
    testing.advance(timedelta(days=365))
    assert amounts == [9] * 13


def test_a_declined_charge_is_tried_again_after_three_days():
    def decline(customer, amount):
        raise HostError("declined")

    subscription.charge = decline
    assert subscription.subscribe("pro") == "past due"
    subscription.charge = lambda customer, amount: "paid"
    testing.advance(timedelta(days=3))
    assert subscription.status == "active"
