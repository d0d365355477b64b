"""Daily digest.

Mails you the tickets that have no answer yet, once a day.
"""
from iridium import on, setting
from mail import send
from tickets import list_unanswered

HOUR: int = setting(9, "The hour of the digest, from 0 to 23")
ZONE: str = setting("UTC", "Your time zone, such as Europe/Berlin")


@on(cron=f"0 {HOUR} * * *", tz=ZONE)
def send_digest(event):
    # Titles would stay in this run's history after their tickets have been erased, so it gets only ids.
    if tickets := list_unanswered():
        send(f"Tickets without an answer: {', '.join(tickets)}")
