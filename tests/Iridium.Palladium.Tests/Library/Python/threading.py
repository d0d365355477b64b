import _thread
import threading

def attempt(function, *arguments, **keywords):
    try:
        print(repr(function(*arguments, **keywords)))
    except Exception as error:
        print(type(error).__name__, error)


lock = threading.Lock()
with lock:
    print(lock.locked(), lock.acquire(False), lock.acquire(timeout=0.01), isinstance(lock, _thread.LockType))
attempt(lock.release)
attempt(lock.acquire, False, 1)
reentrant = threading.RLock()
with reentrant, reentrant:
    print(reentrant.acquire(blocking=False), reentrant.release())
attempt(reentrant.release)


class Session(threading.local):
    user = "nobody"

    def __init__(self, depth): self.depth = depth


local, session = threading.local(), Session(2)
local.count = 1
print(vars(local), session.user, session.depth, hasattr(local, "other"))
attempt(threading.local, 1)
event, condition, permits = threading.Event(), threading.Condition(), threading.BoundedSemaphore(1)
print(event.wait(0), event.set(), event.wait(), event.is_set())
with condition:
    print(condition.wait(0), condition.wait_for(lambda: 7), condition.notify_all())
attempt(condition.notify)
with permits:
    print(permits.acquire(False))
attempt(permits.release)
thread = threading.current_thread()
print(thread.name, thread is threading.main_thread(), thread.ident == threading.get_ident() == _thread.get_ident(), threading.active_count())
