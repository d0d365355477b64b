# What functions tell of their parameters, and generators of their state.
import inspect
from functools import partial


def order(item, /, count: int = 1, *more, gift=False, **options) -> str:
    """Orders.

    Soon.
    """
    yield item


async def later():
    pass


class Shop:
    """Sells."""

    def __init__(self, name, size=2):
        self.name = name

    def open(self, day): ...


signature = inspect.signature(order)
print(signature, list(signature.parameters), signature.parameters["count"].default, signature.return_annotation)
print([item.kind.name for item in signature.parameters.values()], inspect.signature(Shop), inspect.signature(Shop("a").open))
bound = signature.bind("tea", 2, 3, gift=True, x=1)
print(bound.args, bound.kwargs, bound.arguments)
steps = order("tea")
print(inspect.getgeneratorstate(steps), next(steps), inspect.getgeneratorstate(steps), list(steps), inspect.getgeneratorstate(steps))
print(inspect.isgeneratorfunction(order), inspect.iscoroutinefunction(later), inspect.isclass(Shop), inspect.isfunction(Shop.open))
print(inspect.ismethod(Shop("a").open), inspect.isbuiltin(len), inspect.isgenerator(steps), inspect.getdoc(order).splitlines())
print([name for name, _ in inspect.getmembers(Shop, inspect.isfunction)], inspect.getmro(Shop)[-1], inspect.getdoc(Shop))
for wrong in (lambda: signature.bind(), lambda: inspect.signature(5), lambda: inspect.signature(Shop).bind(1, 2, 3)):
    try:
        wrong()
    except TypeError as error:
        print(error)

import dataclasses, functools


@dataclasses.dataclass(slots=True)
class Line:
    item: str
    count: int = dataclasses.field(default=1, init=False)


print(inspect.signature(Line), Line("tea"), inspect.signature(functools.partial(lambda a, b, c: 0, 1, b=2)))
