"""An order that waits for an approval, reserves its lines at once, and undoes the completed steps if a later one fails."""
import asyncio

from host import charge, refund, release, reserve, ship
from iridium import HostError, call

DAY = 24 * 60 * 60
status = "new"
approved = asyncio.Event()

async def place(customer: str, lines: dict[str, int], cents: int, address: str) -> str:
    global status
    status = "waiting for approval"
    try:
        await asyncio.wait_for(approved.wait(), timeout=3 * DAY)
    except TimeoutError:
        status = "expired"
        return status
    undo = []

    async def hold(item: str, count: int) -> str:
        reservation = await call(reserve, item, count)
        undo.append((release, reservation))
        return reservation

    try:
        reservations = await _all(hold(item, count) for item, count in lines.items())
        undo.append((refund, await call(charge, customer, cents)))
        await _all(call(ship, reservation, address) for reservation in reservations)
        status = "shipped"
    except HostError as error:
        for step, argument in reversed(undo):
            await call(step, argument)
        status = f"not sent: {error}"
    return status

def approve() -> None:
    approved.set()

async def _all(steps) -> list:
    """Like gather, but every step finishes before an error is raised, so that none is missed by the compensation."""
    results = await asyncio.gather(*steps, return_exceptions=True)
    for result in results:
        if isinstance(result, BaseException):
            raise result
    return results
