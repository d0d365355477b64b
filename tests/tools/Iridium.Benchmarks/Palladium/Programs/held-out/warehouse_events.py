"""Runs a warehouse from a queue of timed events: orders, stock in batches, backorders and restocking."""
import heapq
import itertools
import random
from collections import defaultdict, deque
from dataclasses import dataclass, field
from enum import Enum, auto

ORDERS = 75000


class State(Enum):
    NEW = auto()
    WAITING = auto()
    PICKED = auto()
    SHIPPED = auto()


TRANSITIONS = {State.NEW: {State.WAITING, State.PICKED}, State.WAITING: {State.PICKED}, State.PICKED: {State.SHIPPED}}


@dataclass(order=True)
class Event:
    time: float
    sequence: int
    kind: str = field(compare=False)
    payload: dict = field(compare=False)


class Order:
    def __init__(self, sku, quantity, placed):
        self.sku, self.quantity, self.placed = sku, quantity, placed
        self.state = State.NEW

    def move_to(self, state):
        if state not in TRANSITIONS.get(self.state, ()):
            raise RuntimeError(f"cannot go from {self.state.name} to {state.name}")
        self.state = state


class Warehouse:
    def __init__(self, rng):
        self.rng, self.now, self.queue, self.sequence = rng, 0.0, [], itertools.count()
        self.batches, self.backorders, self.on_order = defaultdict(deque), defaultdict(deque), set()
        self.delays, self.cost = [], 0
        self.handlers = {"order": self.on_placed, "delivery": self.on_delivery, "ship": self.on_ship}

    def schedule(self, delay, kind, **payload):
        heapq.heappush(self.queue, Event(self.now + delay, next(self.sequence), kind, payload))

    def stock(self, sku):
        return sum(batch["left"] for batch in self.batches[sku])

    def pick(self, order):
        needed, batches = order.quantity, self.batches[order.sku]
        while needed:
            taken = min(needed, batches[0]["left"])
            batches[0]["left"] -= taken
            needed -= taken
            self.cost += taken * batches[0]["cost"]
            if not batches[0]["left"]:
                batches.popleft()
        order.move_to(State.PICKED)
        self.schedule(self.rng.uniform(1, 4), "ship", order=order)

    def reorder(self, sku):
        if sku not in self.on_order and (self.backorders[sku] or self.stock(sku) < 25):
            self.on_order.add(sku)
            self.schedule(self.rng.uniform(20, 60), "delivery", sku=sku, quantity=120)

    def on_placed(self, remaining):
        order = Order(f"sku{int(self.rng.random() ** 1.5 * 80)}", self.rng.randint(1, 8), self.now)
        if self.backorders[order.sku] or self.stock(order.sku) < order.quantity:
            order.move_to(State.WAITING)
            self.backorders[order.sku].append(order)
        else:
            self.pick(order)
        self.reorder(order.sku)
        if remaining:
            self.schedule(self.rng.uniform(0, 0.3), "order", remaining=remaining - 1)

    def on_delivery(self, sku, quantity):
        self.on_order.discard(sku)
        self.batches[sku].append({"left": quantity, "cost": self.rng.randint(80, 120)})
        waiting = self.backorders[sku]
        while waiting and self.stock(sku) >= waiting[0].quantity:
            self.pick(waiting.popleft())
        self.reorder(sku)

    def on_ship(self, order):
        order.move_to(State.SHIPPED)
        self.delays.append(self.now - order.placed)

    def run(self):
        while self.queue:
            event = heapq.heappop(self.queue)
            self.now = event.time
            self.handlers[event.kind](**event.payload)


def main():
    warehouse = Warehouse(random.Random(22))
    warehouse.schedule(0, "order", remaining=ORDERS - 1)
    warehouse.run()
    delays = sorted(warehouse.delays)
    print(f"{len(delays)} shipped by hour {warehouse.now:.1f} at a cost of {warehouse.cost:,}")
    print({f"p{p}": round(delays[len(delays) * p // 100], 2) for p in (50, 90, 99)})


if __name__ == "__main__":
    main()
