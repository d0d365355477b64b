"""Send events to a URL.

Posts the events that you choose to your own server, as signed JSON. If your server does not accept one, it is sent again for about a day.
"""
import asyncio
import json
from base64 import b64encode
from hashlib import sha256
from typing import Literal

from iridium import Url, http, on, setting

URL: Url = setting(description="Address of your server", required=True)
TYPES: list[Literal["TYPE"]] = setting(description="Events to send", required=True)

MINUTE, HOUR = 60, 3600
PAUSES = (5, MINUTE, 5 * MINUTE, 30 * MINUTE, 2 * HOUR, 5 * HOUR, 8 * HOUR, 8 * HOUR)


@on("TYPE")
async def deliver(event):
    if event.type not in TYPES:
        return
    for pause in PAUSES:
        try:
            return _post(event)
        except OSError:
            await asyncio.sleep(pause)
    return _post(event)


def _post(event):
    # Every attempt has the same id, by which the receiver recognizes a repetition.
    message_id = "msg_" + sha256(f"{event.source}\n{event.id}".encode()).hexdigest()[:32]
    message = {"type": event.type, "id": event.id, "subject": event.subject, "timestamp": event.time, "data": event.data}
    response = http.post(
        URL,
        content=json.dumps(message, default=_to_json),
        headers={"Content-Type": "application/json", "webhook-id": message_id},
        secret="send-to-url",
        follow_redirects=False,
    )
    if not response.raise_for_status().is_success:
        raise http.HTTPError(f"Your server has redirected the request ({response.status_code}). Enter its final address.")


def _to_json(value):
    if isinstance(value, bytes):
        return b64encode(value).decode()
    return value.isoformat() if hasattr(value, "isoformat") else str(value)
