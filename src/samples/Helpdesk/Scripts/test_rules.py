import asyncio
from types import SimpleNamespace

import rules
from iridium import testing

DAY = 24 * 3600
EVENT = SimpleNamespace(subject="7")


async def test_a_ticket_is_escalated_after_two_days():
    escalated = []
    rules.escalate = escalated.append
    await rules.escalate_if_unanswered(EVENT)
    assert escalated == ["7"]


def test_an_answer_in_time_prevents_the_escalation():
    asyncio.create_task(rules.escalate_if_unanswered(EVENT))
    testing.advance(DAY)
    rules.note_answer(EVENT)
    testing.advance(7 * DAY)
    assert rules.status == "answered"
