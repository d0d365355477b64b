"""Greet and escalate.

Thanks the customer, tells the CRM, and escalates a ticket that gets no answer in time.
"""
import asyncio

from crm import add_note
from host import TicketCreated
from iridium import Event, on, setting, until
from tickets import add_comment, escalate

HOURS: int = setting(48, "Hours until a ticket without an answer is escalated", min=0)
GREETS: bool = setting(True, "Thank the customer for a new ticket")

status = "waiting for an answer"  # The ticket's page shows this.


@on("ticket.created")
def greet(event: Event[TicketCreated]):
    if GREETS:
        add_comment(event.subject, f"Thank you, {event.data.customer}. We will answer within {HOURS} hours.")


@on("ticket.created")
def tell_crm(event: Event[TicketCreated]):
    add_note(event.data.customer, f"Opened a ticket: {event.data.title}")


@on("ticket.created", per="subject")
async def escalate_if_unanswered(event):
    global status
    try:
        async with asyncio.timeout(HOURS * 3600):
            await until(lambda: status == "answered")
    except TimeoutError:
        escalate(event.subject)
        status = "escalated"


@on("ticket.answered", per="subject")
def note_answer(event):
    global status
    status = "answered"
