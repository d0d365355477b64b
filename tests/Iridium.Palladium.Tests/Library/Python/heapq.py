# The smallest comes first.
import heapq

heap = []
for job in ((5, "write"), (1, "plan"), (3, "code"), (1, "call")):
    heapq.heappush(heap, job)
print(heap[0], [heapq.heappop(heap) for _ in range(4)], heap)
numbers = [9, 4, 7, 1, 8, 2]
heapq.heapify(numbers)
print(numbers, heapq.heappushpop(numbers, 0), heapq.heapreplace(numbers, 10), numbers)
print(heapq.nlargest(2, numbers), heapq.nsmallest(3, numbers), heapq.nlargest(1, ["fig", "apple"], key=len))
print(list(heapq.merge([1, 4], [2, 3, 9], [])), list(heapq.merge("ca", "db", reverse=True)))


class Job:
    def __init__(self, name, priority):
        self.name = name
        self.priority = priority

    def __lt__(self, other):
        return self.priority < other.priority


jobs = [Job("low", 9), Job("high", 1), Job("middle", 5)]
heapq.heapify(jobs)
heapq.heappush(jobs, Job("now", 0))
print([heapq.heappop(jobs).name for _ in range(4)])
state = 1
heap = []
for _ in range(500):                           # numbers that look random
    state = state * 1103515245 + 12345 & 0x7FFFFFFF
    heapq.heappush(heap, state)
print([heapq.heappop(heap) for _ in range(500)] == sorted(heap) or "popped in order:", all(
    left <= right for left, right in zip(heap, heap[1:])))
for wrong in (lambda: heapq.heappop([]), lambda: heapq.heappush((), 1), lambda: heapq.heapify([1, "a"])):
    try:
        wrong()
    except (IndexError, TypeError) as error:
        print(type(error).__name__, error)
