"""Orders the targets of a build, finds the critical path, and schedules them on workers."""
import heapq
import random
from collections import defaultdict, deque

TARGETS = 5500
CHANGES = 300


class Target:
    def __init__(self, name, seconds, dependencies):
        self.name = name
        self.seconds = seconds
        self.dependencies = dependencies


class BuildGraph:
    def __init__(self):
        self.targets = {}
        self.dependents = defaultdict(list)

    def add(self, target):
        self.targets[target.name] = target
        for dependency in target.dependencies:
            self.dependents[dependency].append(target.name)

    def topological_order(self):
        waiting = {name: len(target.dependencies) for name, target in self.targets.items()}
        ready = deque(name for name, count in waiting.items() if count == 0)
        order = []
        while ready:
            name = ready.popleft()
            order.append(name)
            for dependent in self.dependents[name]:
                waiting[dependent] -= 1
                if waiting[dependent] == 0:
                    ready.append(dependent)
        if len(order) != len(self.targets):
            raise ValueError("the graph has a cycle")
        return order

    def remaining_times(self):
        remaining = {}
        for name in reversed(self.topological_order()):
            after = max((remaining[dependent] for dependent in self.dependents[name]), default=0)
            remaining[name] = self.targets[name].seconds + after
        return remaining

    def affected_by(self, changed):
        seen = set(changed)
        stack = list(changed)
        while stack:
            for dependent in self.dependents[stack.pop()]:
                if dependent not in seen:
                    seen.add(dependent)
                    stack.append(dependent)
        return seen

    def schedule(self, workers):
        remaining = self.remaining_times()
        waiting = {name: len(target.dependencies) for name, target in self.targets.items()}
        ready = [(-remaining[name], name) for name, count in waiting.items() if not count]
        heapq.heapify(ready)
        running, now = [], 0
        while ready or running:
            while ready and len(running) < workers:
                _, name = heapq.heappop(ready)
                heapq.heappush(running, (now + self.targets[name].seconds, name))
            now, finished = heapq.heappop(running)
            for dependent in self.dependents[finished]:
                waiting[dependent] -= 1
                if not waiting[dependent]:
                    heapq.heappush(ready, (-remaining[dependent], dependent))
        return now


def main():
    rng = random.Random(3)
    graph = BuildGraph()
    names = []
    for number in range(TARGETS):
        recent = names[-400:]
        dependencies = rng.sample(recent, min(len(recent), rng.randint(0, 6)))
        names.append(f"//pkg{number // 25}:lib{number}")
        graph.add(Target(names[-1], rng.randint(1, 90), dependencies))

    print("critical path:", max(graph.remaining_times().values()))
    total = sum(target.seconds for target in graph.targets.values())
    for workers in range(2, 66, 2):
        seconds = graph.schedule(workers)
        print(f"{workers:3d} workers {seconds:7d} s  {total / workers / seconds:.0%} busy")
    sizes = [len(graph.affected_by(rng.sample(names, 3))) for _ in range(CHANGES)]
    print("rebuilt per change:", min(sizes), sum(sizes) // len(sizes), max(sizes))


if __name__ == "__main__":
    main()
