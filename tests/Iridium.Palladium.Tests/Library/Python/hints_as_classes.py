from typing import Annotated, Literal, Mapping, Optional, Sequence, get_origin, get_type_hints


class Squares(Mapping[int, int]):
    def __getitem__(self, key): return key * key
    def __iter__(self): return iter(range(3))
    def __len__(self): return 3


def first(items: list["Squares"], note: Annotated[int, "size"] | None): pass


print(dict(Squares().items()), get_origin(Sequence[int]), get_type_hints(first), Literal[1, Literal[2, 1]] == Literal[2, 1])
print(len({list[Optional[int]], list[Optional[int]]}), list[int].__name__)
