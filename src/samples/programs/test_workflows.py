"""Run with `iridium test test_workflows.py`. Time is virtual, so a year takes milliseconds."""
import approval
import counter
import subscription
from iridium import HostError, instance, schedule, send, start, testing

DAY = 24 * 60 * 60

def test_a_year_of_a_subscription():
    bills = []
    subscription.charge = lambda customer, cents: bills.append(cents)
    subscription.begin("ada", 900)
    testing.advance(365 * DAY)
    assert bills == [900] * 13

def test_a_subscription_ends_after_three_failures():
    mails = []
    def decline(customer, cents):
        raise HostError("declined")
    subscription.charge = decline
    subscription.mail = lambda to, text: mails.append(to)
    subscription.begin("ada", 900)
    testing.advance(6 * DAY - 1)
    assert mails == []
    testing.advance(365 * DAY)
    assert mails == ["ada"]

def test_an_order_expires_without_approval():
    order = start(approval)
    assert order.place("ada", {"lamp": 1}, 4500, "Delft") == "expired"

def test_an_approved_order_is_undone_if_it_cannot_be_shipped():
    order = instance("approval", "7")
    order.approve()
    assert order.place("ada", {"lamp": 1, "bulb": 2}, 4500, "Delft") == "not sent: no courier today"

def test_a_schedule_runs_until_it_is_cancelled():
    visits = start(counter)
    daily = schedule(visits.add, 1, cron="0 9 * * *")
    send(visits.add, 100, after=DAY)
    testing.advance(7 * DAY)
    assert daily.cancel()
    testing.advance(7 * DAY)
    assert visits.add(0) == 107
