"""Daily digest.

Mails you the tickets that have no answer yet, once a day.
"""
from datetime import time
from zoneinfo import ZoneInfo
from iridium import on, setting
from mail import send
from tickets import list_unanswered

AT: time = setting(time(9, 0), "The time of the digest")
ZONE: ZoneInfo = setting(ZoneInfo("UTC"), "Your time zone")


@on(cron=f"{AT.minute} {AT.hour} * * *", tz=ZONE)
def send_digest(event):
    # Titles would stay in this run's history after their tickets have been erased, so it gets only ids.
    if tickets := list_unanswered():
        send(f"Tickets without an answer: {', '.join(tickets)}")
