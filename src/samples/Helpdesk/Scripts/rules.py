"""What happens to a ticket. Each company can change its own copy."""
import asyncio

from crm import add_note
from host import TicketCreated
from iridium import Event, on, until
from tickets import add_comment, escalate

DAY = 24 * 3600

status = "waiting for an answer"  # The ticket's page shows this.


@on("ticket.created")
def greet(event: Event[TicketCreated]):
    add_comment(event.subject, f"Thank you, {event.data.customer}. We will answer within two days.")


@on("ticket.created")
def tell_crm(event: Event[TicketCreated]):
    add_note(event.data.customer, f"Opened a ticket: {event.data.title}")


@on("ticket.created", per="subject")
async def escalate_if_unanswered(event):
    global status
    try:
        async with asyncio.timeout(2 * DAY):
            await until(lambda: status == "answered")
    except TimeoutError:
        escalate(event.subject)
        status = "escalated"


@on("ticket.answered", per="subject")
def note_answer(event):
    global status
    status = "answered"
