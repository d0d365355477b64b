import collections.abc, copy, enum, functools, inspect
module = "mine"
from typing import *


def attempt(*functions):
    for function in functions:
        try:
            print(ascii(function()))
        except BaseException as error:
            print(ascii(error), ascii(error.__context__))


class Shop:
    class Item: pass
    type Tree = list[Tree] | Later
    def find[T: Item = Later](self, item: Item) -> T: pass
    class Special[T](Item): pass
    Later = int


T, U, P, Ts = TypeVar("T"), TypeVar("U"), ParamSpec("P"), TypeVarTuple("Ts")
type Row[*Cells] = tuple[int, *Cells]
class Pair(NamedTuple):
    left: int
    right: str = ""


def limited(count: "Annotated[int, dict(least=-1.5, unit=b'm')]", *rest: *tuple[int, ...], flag: "bool" = False): pass
def listed_wrongly():
    class Box(List[U], Generic[T]): pass


print(module, Shop.Tree.__value__, Shop.find.__annotations__, Shop.find.__type_params__[0].__default__, Shop.Special.__bases__)
print(Row[str] | None, Row.__value__[*tuple[str, bytes]], Row.__parameters__, tuple[*tuple[T, ...]][int], (list[T] | None)[int])
print(Any | None, isinstance(P, TypeVar), Counter("aab"), collections.abc.Callable[P, Pair],
      collections.abc.Callable[P, T][[int], str])
print(get_type_hints(limited, include_extras=True), dataclass_transform()(Shop).__dataclass_transform__, issubclass(List, List))
attempt(lambda: List[Optional], lambda: Optional[ClassVar[int]], lambda: Generic[Ts], lambda: Callable[P, T][int, int],
        lambda: Shop.Tree[int], lambda: TypeVar("V", bound=(1, 2)), lambda: Sized[int], listed_wrongly)

found = inspect.signature(limited, eval_str=True)
print(found.format(max_width=40), inspect.signature(Pair), inspect.signature(enum.Enum("Size", "S M")))
print(copy.replace(found.parameters["flag"], default=True), inspect.getattr_static(Shop, "mro").__name__)
attempt(lambda: found.replace(parameters=reversed(found.parameters.values())), lambda: inspect.Parameter("for", 1),
        lambda: setattr(found, "parameters", {}))
