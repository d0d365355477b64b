import collections

shared, own = {}, {}
exec("total = 10\nother = 1\ndef reset():\n    global total\n    total = 0\nreset()\nprint(total)", shared, own)
print(shared["total"], sorted(own))


class Computed:
    __class__ = property(lambda self: dict)


class Constant:
    __class__ = dict


for proxy in Computed, Computed, Constant, Constant, Constant:
    print(proxy.__class__, proxy().__class__)

Row = collections.namedtuple("Row", "key value")
for text in "text", None:
    Row.key.__doc__ = text
    print(Row.key.__doc__, Row.value.__doc__, Row(1, 2).key)
