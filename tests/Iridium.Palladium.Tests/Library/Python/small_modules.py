import difflib
import queue
import reprlib
import shlex


def attempt(action):
    try:
        return action()
    except Exception as error:
        return f"{type(error).__name__}: {error}"


print(difflib.SequenceMatcher(None, "paypal.com", "paypa1.co").get_opcodes(),
      difflib.get_close_matches("appel", ["ape", "apple"]))
print(*difflib.unified_diff(list("abcdefgh"), list("aXcdefh"), "old", "new", n=1, lineterm=""))
print(shlex.split("""sh -c "echo \\"a b\\"" '' x\\ y # z""", comments=True), shlex.split(r'a "b c" d\e', posix=False))
print(shlex.join(["it's", "-x", ""]), attempt(lambda: shlex.split("'")), reprlib.repr({"b": list(range(9)), "a": "x" * 40}))
waiting = queue.PriorityQueue(2)
print([attempt(lambda: waiting.put_nowait(item)) for item in (2, 1, 3)], [attempt(waiting.get_nowait) for _ in range(3)])
