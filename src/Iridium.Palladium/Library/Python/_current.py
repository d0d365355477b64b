# The state of the running code. It is separate so that logging and contextvars do not bring asyncio into the image.
from _sys import arithmetic_context

task = None


class Variables:
    """The values of context variables. The dict is replaced and never changed, so contexts can share it."""

    def __init__(self, values, arithmetic=None):
        self.values = values
        self.arithmetic = arithmetic           # the decimal context, which the machine holds while these variables are current

    def copy(self):
        return Variables(self.values, arithmetic_context() if self is variables else self.arithmetic)


variables = Variables({})

# Each call starts with the variables of the top-level code. Exchange/CallScope.cs assigns `variables` and `is_in_call`.
top_level = variables
is_in_call = False


def own():
    """The current variables, for a change. A call gets its own copy at the first one."""
    global variables
    if is_in_call and variables is top_level:
        variables = variables.copy()
    return variables


def capture(context):
    """The variables that a task or callback runs with: those of a given context, or a copy of the current ones."""
    return variables.copy() if context is None else context._holder


def switch(other):
    """Makes other variables the current ones, and returns those that were."""
    global variables
    outer, variables = variables, other
    if outer is not other:
        outer.arithmetic = arithmetic_context(other.arithmetic)
    return outer
