# The task that runs. It is kept here so that logging can name it without bringing asyncio into the image.
task = None
