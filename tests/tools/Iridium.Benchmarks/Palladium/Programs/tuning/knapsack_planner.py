"""Plans deliveries: what to load, how to pack it, and in which order to drive."""
import itertools
import math
import random
from functools import lru_cache
from typing import NamedTuple

DAYS = 12


class Parcel(NamedTuple):
    name: str
    weight: int
    value: int
    x: float
    y: float


def choose_load(parcels, capacity):
    @lru_cache(maxsize=None)
    def best(index, room):
        if index == len(parcels):
            return 0
        parcel = parcels[index]
        without = best(index + 1, room)
        if parcel.weight > room:
            return without
        return max(without, parcel.value + best(index + 1, room - parcel.weight))

    chosen, room = [], capacity
    for index, parcel in enumerate(parcels):
        if best(index, room) != best(index + 1, room):
            chosen.append(parcel)
            room -= parcel.weight
    return chosen


def fewest_boxes(weight, sizes=(1, 7, 12, 30)):
    table = [0] + [math.inf] * weight
    for total in range(1, weight + 1):
        for size in sizes:
            if size <= total and table[total - size] + 1 < table[total]:
                table[total] = table[total - size] + 1
    return table[weight]


def distance(a, b):
    return math.hypot(a.x - b.x, a.y - b.y)


def length(route):
    return sum(distance(a, b) for a, b in itertools.pairwise(route))


def plan_route(depot, parcels):
    route, left = [depot], list(parcels)
    while left:
        nearest = min(left, key=lambda parcel: distance(route[-1], parcel))
        left.remove(nearest)
        route.append(nearest)
    route.append(depot)
    improved = True
    while improved:
        improved = False
        for i, j in itertools.combinations(range(1, len(route) - 1), 2):
            before = distance(route[i - 1], route[i]) + distance(route[j], route[j + 1])
            after = distance(route[i - 1], route[j]) + distance(route[i], route[j + 1])
            if after < before - 1e-9:
                route[i:j + 1] = reversed(route[i:j + 1])
                improved = True
    return route


def main():
    rng = random.Random(13)
    depot = Parcel("depot", 0, 0, 50.0, 50.0)
    for day in range(1, DAYS + 1):
        parcels = [Parcel(f"p{n}", rng.randint(2, 30), rng.randint(5, 200), rng.uniform(0, 100), rng.uniform(0, 100))
                   for n in range(120)]
        load = choose_load(parcels, 800)
        boxes = sum(fewest_boxes(parcel.weight * 5) for parcel in load)
        route = plan_route(depot, load)
        print(f"day {day}: {len(load)} parcels worth {sum(p.value for p in load)} in {boxes} boxes, {length(route):.1f} km")


if __name__ == "__main__":
    main()
