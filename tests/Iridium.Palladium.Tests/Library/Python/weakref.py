import weakref

def attempt(function, *arguments, **keywords):
    try:
        print(repr(function(*arguments, **keywords)))
    except Exception as error:
        print(type(error).__name__, error)


class Customer:
    def __init__(self, name): self.name = name
    def __len__(self): return len(self.name)
    def __add__(self, other): return self.name + other
    def greet(self): return f"hello {self.name}"


class Slotted:
    __slots__ = "name",


class Referable(Slotted):
    __slots__ = "__weakref__",


ada, bob, referable = Customer("ada"), Customer("bob"), Referable()
reference = weakref.ref(ada)
print(reference() is ada, reference == weakref.ref(ada), reference != weakref.ref(bob), hash(reference) == hash(ada), reference.__callback__)
print(weakref.WeakMethod(ada.greet)()(), weakref.ref(referable)() is referable, weakref.ref(Customer)() is Customer)
for target in 1, "a", (), [], {}, None, object(), Slotted():
    attempt(weakref.ref, target)
proxy = weakref.proxy(ada)
proxy.name = "Ada"
print(proxy.greet(), len(proxy), proxy + "!", proxy == ada, isinstance(proxy, Customer), type(proxy) in weakref.ProxyTypes)
cache = weakref.WeakValueDictionary(a=ada)
print(cache.setdefault("b", bob) is bob, list(cache), cache.get("c"), cache.pop("a") is ada, len(cache.copy()), [one() is bob for one in cache.valuerefs()])
attempt(cache.__setitem__, "c", 1)
notes = weakref.WeakKeyDictionary({ada: 1})
notes[bob] = 2
print(notes[ada], list(notes.values()), 1 in notes, dict(notes) == {ada: 1, bob: 2})
group = weakref.WeakSet([ada])
group.add(bob)
group.discard(ada)
print(len(group), bob in group, group <= weakref.WeakSet([ada, bob]), len(group.union([ada])))
finalizer = weakref.finalize(ada, print, "closed", end="!\n")
print(finalizer.alive, finalizer.peek()[2:], finalizer(), finalizer.alive, finalizer(), finalizer.detach())
