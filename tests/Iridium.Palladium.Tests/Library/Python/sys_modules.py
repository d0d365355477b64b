import colorsys
import copy
import sys

modules = sys.modules
colorsys.__name__ = "renamed"
print(isinstance(modules, dict), "colorsys" in modules, "renamed" in modules, bool(modules))
for other in dict(modules), {**modules}, modules | {}, {} | modules, modules.copy(), copy.copy(modules), dict(**modules):
    print(other["colorsys"] is colorsys, len(other) == len(modules), other == modules, modules == other)
modules |= {"extra": copy}
print(modules is sys.modules, next(reversed(modules)), modules.popitem()[0], "extra" in modules)
