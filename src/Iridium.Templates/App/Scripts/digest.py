"""Daily digest.

Tells you once a day how many orders have come in.
"""
from datetime import time
from zoneinfo import ZoneInfo
from iridium import instance, on, send, setting
from owner import mail

AT: time = setting(time(9, 0), "The time of the digest")
ZONE: ZoneInfo = setting(ZoneInfo("UTC"), "Your time zone")
orders = 0

@on("order.placed")
def count(event):
    send(instance("digest").add_order)  # The instance without a key counts for all buyers.

def add_order():
    global orders
    orders += 1

@on(cron=f"{AT.minute} {AT.hour} * * *", tz=ZONE, per="subject")
def report(event):
    global orders
    mail(f"Orders since the last digest: {orders}.")
    orders = 0
