# Tasks take turns at every await; timeouts, queues and groups work on the same loop.
import asyncio


async def worker(name, delay, fails=False):
    print("start", name)
    await asyncio.sleep(delay)
    if fails:
        raise ValueError(name)
    print("end", name)
    return name


async def produce(queue):
    for number in range(3):
        await queue.put(number)
        print("put", number)
    await queue.put(None)


async def consume(queue):
    while (number := await queue.get()) is not None:
        print("got", number)


async def guarded(lock, name):
    async with lock:
        print("in", name)
        await asyncio.sleep(0)
        print("out", name)


async def main():
    print(await asyncio.gather(worker("slow", 0.05), worker("quick", 0.001)))
    print(await asyncio.gather(worker("bad", 0, fails=True), worker("good", 0), return_exceptions=True))
    try:
        await asyncio.wait_for(worker("late", 10), 0.001)
    except TimeoutError as error:
        print(repr(error))
    task = asyncio.create_task(worker("cancelled", 10))
    await asyncio.sleep(0)
    task.cancel()
    try:
        await task
    except asyncio.CancelledError:
        print("cancelled", task.cancelled())
    queue = asyncio.Queue(maxsize=1)
    await asyncio.gather(produce(queue), consume(queue))
    lock = asyncio.Lock()
    await asyncio.gather(*[guarded(lock, name) for name in "ab"])
    done, pending = await asyncio.wait(
        [asyncio.create_task(worker(name, delay)) for name, delay in (("first", 0), ("second", 0.001))],
        return_when=asyncio.FIRST_COMPLETED)
    print(len(done), len(pending), [await item for item in pending])
    event = asyncio.Event()
    asyncio.get_running_loop().call_later(0.001, event.set)
    print(await event.wait())
    return "over"


print(asyncio.run(main()))
for wrong in (5, None):
    try:
        asyncio.run(wrong)
    except ValueError as error:
        print(error)


async def cancelled_in_gather(*message):
    task, future = asyncio.create_task(asyncio.sleep(1)), asyncio.Future()
    await asyncio.sleep(0)
    task.cancel(*message)
    future.cancel(*message)
    print(await asyncio.gather(task, future, return_exceptions=True))
    gathering = asyncio.gather(asyncio.sleep(1), return_exceptions=True)
    await asyncio.sleep(0)
    gathering.cancel(*message)
    try:
        await gathering
    except asyncio.CancelledError as error:
        print(repr(error), gathering.cancelled())


async def cancelled_in_condition(notifications, cancellations):
    condition, woken = asyncio.Condition(), []

    async def wait(number):
        async with condition:
            await condition.wait()
            woken.append(number)

    tasks = [asyncio.create_task(wait(number)) for number in range(4)]
    await asyncio.sleep(0)
    async with condition:
        condition.notify(notifications)
        for _ in range(cancellations):
            tasks[0].cancel()
            await asyncio.sleep(0)
    for _ in range(10):
        await asyncio.sleep(0)
    print(notifications, cancellations, woken)


asyncio.run(cancelled_in_gather())
asyncio.run(cancelled_in_gather("why"))
for counts in (0, 1), (1, 1), (1, 2), (1, 3):
    asyncio.run(cancelled_in_condition(*counts))
