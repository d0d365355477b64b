# Names for types that have none, and objects that are only attributes.
import types

space = types.SimpleNamespace(a=1, b="x")
space.c = [2]
print(space, space.c, space == types.SimpleNamespace(a=1, b="x", c=[2]), vars(space))


def numbers():
    yield 1


class Shop:
    def open(self): ...


for value in (numbers, numbers(), len, Shop().open, types, None, ..., int | str, list[int], 5):
    print([name for name in ("FunctionType", "GeneratorType", "BuiltinFunctionType", "MethodType", "ModuleType", "NoneType",
                             "EllipsisType", "UnionType", "GenericAlias") if isinstance(value, getattr(types, name))])
fixed = types.MappingProxyType({"a": 1})
print(fixed, fixed["a"], len(fixed), types.MethodType(lambda self, x: x * 2, 5)(3), types.new_class("Made", (Shop,)).__name__)
for wrong in (lambda: space.gone, lambda: fixed.update(b=1)):
    try:
        wrong()
    except (AttributeError, TypeError) as error:
        print(type(error).__name__, error)


async def waits():
    await types.coroutine(numbers)()


print(waits().send(None))
