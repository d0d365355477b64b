# Every way to exit a block, and the cleanup that each runs.
class Room:
    def __init__(self, name, keeps=False): self.name, self.keeps = name, keeps

    def __enter__(self):
        print("in", self.name, end="; ")
        return self.name

    def __exit__(self, kind, error, trace):
        print("out", self.name, kind and kind.__name__, end="; ")
        return self.keeps


def leave(how):
    for number in range(3):
        try:
            with Room("a", keeps=how == "keep") as name, Room("b"):
                if how == "return": return number, name
                if how == "break": break
                if how == "continue": continue
                if how in ("raise", "keep"): raise KeyError(how)
                print("end", end="; ")
        except KeyError as error:
            print("caught", error, end="; ")
            if number: return "second"
        else:
            print("else", end="; ")
        finally:
            print("finally", number, end="; ")
    else:
        return "no break"
    return "after"


for how in ("return", "break", "continue", "raise", "keep", "end"):
    print("=>", how, leave(how))


def finally_wins():
    while True:
        try:
            return "lost"
        finally:
            break
    try:
        raise ValueError("lost too")
    finally:
        return "won"


def changes_after_return():
    value = [1]
    number = 1
    try:
        return value, number
    finally:
        value.append(2)
        number = 2


print(finally_wins(), changes_after_return())


def chain():
    try:
        try:
            raise KeyError("first")
        except KeyError as error:
            raise ValueError("second") from error
        finally:
            try:
                raise TypeError("inside")
            except TypeError:
                pass
    except ValueError as error:
        print(repr(error), repr(error.__cause__), repr(error.__context__), error.__suppress_context__)
        try:
            raise
        except ValueError as again:
            print(again is error)
        raise RuntimeError from None


try:
    chain()
except RuntimeError as error:
    print(repr(error), repr(error.__context__), error.__suppress_context__)
try:
    error
except NameError as gone:
    print(gone)


def numbers(log):
    try:
        while True:
            try:
                got = yield len(log)
                log.append(got)
            except ValueError as error:
                log.append(str(error))
    finally:
        log.append("closed")


log = []
steps = numbers(log)
print(next(steps), steps.send("a"), steps.throw(ValueError("b")), steps.close(), log)


def inner():
    received = yield 1
    try:
        yield received
    except KeyError:
        yield "key"
    return "result"


def outer():
    result = yield from inner()
    yield result
    yield from "xy"


steps = outer()
print(next(steps), steps.send("sent"), steps.throw(KeyError), next(steps), list(steps))


async def ready(value): return value


async def gather(limit):
    class Numbers:
        def __init__(self): self.last = 0
        def __aiter__(self): return self

        async def __anext__(self):
            self.last += 1
            if self.last > limit: raise StopAsyncIteration
            return await ready(self.last)

    found = [n async for n in Numbers() if n != 2]
    async for n in Numbers():
        if n == 2: break
        found.append(await ready(-n))
    else:
        found.append("all")
    return found


try:
    gather(4).send(None)
except StopIteration as end:
    print(end.value)


def single():
    yield 1


def delegating(inner):
    yield from inner
    yield "after"


def throw_into_exhausted():
    """The exception ends the `yield from` of another frame than the thrower's."""
    inner = single()
    outer = delegating(inner)
    mine = "mine"
    next(outer)
    list(inner)
    print(outer.throw(StopIteration()), mine)


throw_into_exhausted()


def close_through_map():
    started = [single(), single()]
    for one in started:
        next(one)
    yield from map(type(started[0]).close, started)


print(list(close_through_map()))
