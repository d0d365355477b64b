# Methods made from annotated names, with every everyday option.
from dataclasses import KW_ONLY, InitVar, asdict, astuple, dataclass, field, fields, is_dataclass, replace
from typing import ClassVar


def attempt(call):
    try:
        return repr(call())
    except Exception as error:
        return f"{type(error).__name__}: {error}"


@dataclass(order=True)
class Task:
    priority: int
    title: str = field(default="none", compare=False)
    tags: list = field(default_factory=list, repr=False)
    limit = 5


@dataclass(frozen=True, slots=True)
class Place:
    lat: float
    lon: float = 0.0


@dataclass
class Account:
    owner: str
    _: KW_ONLY
    start: InitVar[int] = 0
    balance: int = field(init=False)
    count: ClassVar[int] = 0
    home: Place | None = None

    def __post_init__(self, start):
        self.balance = start * 100
        Account.count += 1


@dataclass
class Savings(Account):
    rate: float = 0.5


first = Task(2, "write")
print(first, first.tags, Task(1) < first, Task(2, "other") == first, sorted([first, Task(1)])[0], Task.limit)
print(asdict(first), astuple(first), [item.name for item in fields(Task)], replace(first, priority=9), Task.__match_args__)
here = Place(1.5)
print(here, {here: "home"}[Place(1.5, 0)], replace(here, lon=2), hasattr(here, "__dict__"))
account = Savings("Ann", start=3, home=here)
print(account, Account.count, asdict(account), is_dataclass(account), is_dataclass(int))
for wrong in (lambda: Task(), lambda: Task(1, 2, 3, 4), lambda: Task(1, size=2), lambda: Task(1, priority=2),
              lambda: setattr(here, "lat", 2), lambda: delattr(here, "lat"), lambda: hash(first), lambda: here < here,
              lambda: Account("Ann", 5), lambda: fields(5), lambda: asdict(Task), lambda: replace(account, balance=1)):
    print(attempt(wrong))


def shared():
    @dataclass
    class Wrong:
        items: list = []


def unordered():
    @dataclass
    class Wrong:
        first: int = 1
        second: int


print(attempt(shared), attempt(unordered))
first.tags.append(first)
match first:
    case Task(2, title):
        print("matched", title)
