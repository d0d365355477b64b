# Nested data over several lines, each as wide as allowed.
from collections import Counter, OrderedDict, defaultdict
from dataclasses import dataclass
from pprint import pformat, pp, pprint

order = {"id": 7, "customer": {"name": "Ann", "address": {"city": "Delft", "street": "Markt 1", "country": "NL"}},
         "lines": [{"item": "tea", "count": 2, "price": 3.5}, {"item": "a cake with a long name", "count": 1, "price": 20}]}
pprint(order)
pprint(order, width=40, sort_dicts=False)
pprint(list(range(60)), compact=True)
pp({"b": 1, "a": (1,)})
print(pformat("a text that does not fit on one line, since it has so many words in it", width=30))
print(pformat([OrderedDict(a=1), Counter("aab"), defaultdict(list, x=["y" * 30])], width=30, indent=2), pformat(order, depth=1))


@dataclass
class Person:
    name: str
    friends: list


pprint(Person("Ann" * 10, ["Bob" * 10, Person("Cy" * 10, [])]))
