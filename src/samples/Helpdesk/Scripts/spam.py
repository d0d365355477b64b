"""Turn away spam.

Refuses a new ticket whose title has one of some words.
"""
from host import Refusal, TicketCreated
from iridium import hook, setting

WORDS: list[str] = setting(["casino", "lottery"], "Words that no title may have")


@hook("ticket.check")
def check(ticket: TicketCreated) -> Refusal | None:
    if any(word.lower() in ticket.title.lower() for word in WORDS):
        return Refusal(reason="This looks like spam.")
