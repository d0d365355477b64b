"""Streams sensor readings through generators: merge, clean, smooth, detect, and summarize."""
import heapq
import math
import random
from collections import deque
from functools import partial, reduce
from itertools import batched, chain, count, groupby, islice, takewhile, tee

SECONDS = 50000


def sensor(name, period, seed):
    rng = random.Random(seed)
    for time in count(0, period):
        if rng.random() < 0.02:
            yield time, name, None
        else:
            spike = 15 if rng.random() < 0.003 else 0
            yield time, name, 20 + 5 * math.sin(time / 3000) + rng.uniform(-1, 1) + spike


def fill_gaps(readings):
    last = {}
    for time, name, value in readings:
        if value is None:
            if name not in last:
                continue
            value = last[name]
        last[name] = value
        yield time, name, value


def calibrate(offsets, readings):
    return ((time, name, value + offsets.get(name, 0.0)) for time, name, value in readings)


class Window:
    def __init__(self, size):
        self.values = deque(maxlen=size)

    def __len__(self):
        return len(self.values)

    def score(self, value):
        mean = sum(self.values) / len(self)
        variance = sum((x - mean) ** 2 for x in self.values) / len(self)
        return abs(value - mean) / math.sqrt(variance) if variance else 0.0


def flag_outliers(readings, size=12, threshold=6):
    windows = {}
    for time, name, value in readings:
        if name not in windows:
            windows[name] = Window(size)
        window = windows[name]
        is_outlier = len(window) == size and window.score(value) > threshold
        if not is_outlier:
            window.values.append(value)
        yield {"time": time, "sensor": name, "value": value, "outlier": is_outlier}


def per_minute(readings):
    for minute, group in groupby(readings, key=lambda reading: reading["time"] // 60):
        good, flags = [], 0
        for reading in group:
            if reading["outlier"]:
                flags += 1
            else:
                good.append(reading["value"])
        yield minute, sum(good) / len(good), flags


def differences(values):
    current, following = tee(values)
    yield from (b - a for a, b in zip(current, islice(following, 1, None)))


def main():
    sources = [sensor(f"room-{n}", period, n) for n, period in enumerate([1, 1, 2, 2, 3, 5, 10])]
    stages = [
        partial(takewhile, lambda reading: reading[0] < SECONDS),
        fill_gaps,
        partial(calibrate, {"room-1": -0.4, "room-4": 0.25}),
        flag_outliers,
        per_minute,
    ]
    minutes = list(reduce(lambda stream, stage: stage(stream), stages, heapq.merge(*sources, key=lambda reading: reading[0])))
    hours = list(batched(minutes, 60))
    for hour, rows in enumerate(hours):
        _, means, flags = zip(*rows)
        print(f"{hour:02}:00 mean {sum(means) / len(means):6.2f}  outliers {sum(flags):3}")
    print(f"largest step {max(map(abs, differences(mean for _, mean, _ in chain.from_iterable(hours)))):.3f}")


if __name__ == "__main__":
    main()
