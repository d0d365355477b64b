# The state of the running code. It is separate so that logging and contextvars do not bring asyncio into the image.
task = None


class Variables:
    """The values of context variables. The dict is replaced and never changed, so contexts can share it."""

    def __init__(self, values):
        self.values = values


variables = Variables({})


def capture(context):
    """The variables that a task or callback runs with: those of a given context, or a copy of the current ones."""
    return Variables(variables.values) if context is None else context._holder
