from iridium import on, until

seen = []


@on("webhook.*", per="subject")
def note(event):
    seen.append(event.data.json()["text"])


async def until_text(text):
    """Events start in order, so this returns all that came before the one with the text."""
    await until(lambda: text in seen)
    texts = seen[:]
    seen.clear()
    return texts
