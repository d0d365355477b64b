# Annotations change nothing, but can be read and printed.
from typing import (
    Annotated, Any, Callable, ClassVar, Dict, Generic, Iterable, List, Literal, NamedTuple, NewType, Optional, Protocol, Tuple,
    TypedDict, TypeVar, Union, cast, get_args, get_origin, get_type_hints, runtime_checkable)

T = TypeVar("T")
print(Optional[int], Union[int, str, None], List[int], Dict[str, Any], Tuple[int, ...], Callable[[int], str], Literal["a", 1])
print(Optional["Later"], Annotated[int, "unit"], ClassVar[int], T, List[T][int], Union[int, Union[str, int]], Iterable[str])
print(Optional[int] == (int | None), isinstance([], List), isinstance(5, Union[int, str]), isinstance("", Iterable), cast(int, "a"))
print(get_origin(List[int]), get_args(Dict[str, int]), get_args(Optional[int]), get_args(Callable[[int], str]))


class Box(Generic[T]):
    def __init__(self, item: T):
        self.item = item

    def swap(self, other: "Box", times: "Optional[int]" = None) -> T: ...


class Film(TypedDict, total=False):
    title: str


class Player(NamedTuple):
    """A player."""
    name: str
    score: int = 10

    def level(self):
        return self.score // 5


@runtime_checkable
class Closable(Protocol):
    def close(self) -> None: ...


class Door:
    def close(self): ...


UserId = NewType("UserId", int)
print(Box[int](5).item, Box[int], get_type_hints(Box.swap), Film(title="a"), type(Film()))
print(Player("Ann"), Player("Ann", 27).level(), Player._fields, Player.__doc__, UserId(5))
print(isinstance(Door(), Closable), isinstance(5, Closable))
for wrong in (lambda: Closable(), lambda: isinstance([], List[int]), lambda: Player(), lambda: isinstance({}, Film)):
    try:
        wrong()
    except TypeError as error:
        print(error)


# Type arguments are kept.
class Shelf[Item, *Sizes]:
    def first[Other: int](self, other: Other) -> Other:
        return other


class Board(Shelf[int]):
    pass


print(Shelf.__type_params__, Shelf.first.__type_params__, Board.__type_params__, (lambda: 0).__type_params__)
