from textwrap import indent as _indent
from time import perf_counter as default_timer


class Timer:
    def __init__(self, stmt="pass", setup="pass", timer=default_timer, globals=None):
        self.timer = timer
        for name, code in ("stmt", stmt), ("setup", setup):
            if isinstance(code, str):
                compile(code, "<timeit-src>", "exec")
            elif not callable(code):
                raise ValueError(f"{name} is neither a string nor callable")
        before = _indent(setup if isinstance(setup, str) else "_setup()", " ")
        body = _indent(stmt if isinstance(stmt, str) else "_stmt()", "  ")
        source = (f"def inner(_count, _timer, _stmt=_stmt, _setup=_setup):\n{before}\n _start = _timer()\n"
                  f" for _ in range(_count):\n  pass\n{body}\n return _timer() - _start")
        made = {"_stmt": stmt, "_setup": setup}
        exec(compile(source, "<timeit-src>", "exec"), {} if globals is None else globals, made)
        self.inner = made["inner"]

    def timeit(self, number=1000000):
        return self.inner(number, self.timer)

    def repeat(self, repeat=5, number=1000000):
        return [self.timeit(number) for _ in range(repeat)]


def timeit(stmt="pass", setup="pass", timer=default_timer, number=1000000, globals=None):
    return Timer(stmt, setup, timer, globals).timeit(number)


def repeat(stmt="pass", setup="pass", timer=default_timer, repeat=5, number=1000000, globals=None):
    return Timer(stmt, setup, timer, globals).repeat(repeat, number)
