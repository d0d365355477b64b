"""Daily digest.

Tells you once a day how many orders have come in.
"""
from iridium import instance, on, send, setting
from owner import mail

HOUR: int = setting(9, "The hour of the digest, from 0 to 23")
ZONE: str = setting("UTC", "Your time zone, such as Europe/Berlin")
orders = 0

@on("order.placed")
def count(event):
    send(instance("digest").add_order)  # The instance without a key counts for all buyers.

def add_order():
    global orders
    orders += 1

@on(cron=f"0 {HOUR} * * *", tz=ZONE, per="subject")
def report(event):
    global orders
    mail(f"Orders since the last digest: {orders}.")
    orders = 0
