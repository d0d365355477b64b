"""Simulates the elevators of an office building, one second at a time."""
import random
from dataclasses import dataclass, field
from enum import Enum, auto

SECONDS = 50000
FLOORS = 20


class Direction(Enum):
    UP = 1
    DOWN = -1
    IDLE = 0


class Doors(Enum):
    OPEN = auto()
    CLOSED = auto()


@dataclass
class Passenger:
    origin: int
    destination: int
    arrived: int
    boarded: int = -1


@dataclass
class Elevator:
    capacity: int = 8
    floor: int = 0
    direction: Direction = Direction.IDLE
    doors: Doors = Doors.CLOSED
    riders: list = field(default_factory=list)
    assigned: list = field(default_factory=list)
    distance: int = 0

    @property
    def is_full(self):
        return len(self.riders) >= self.capacity

    def stops(self):
        stops = {rider.destination for rider in self.riders}
        if not self.is_full:
            stops.update(passenger.origin for passenger in self.assigned)
        return stops

    def cost(self, passenger):
        gap = passenger.origin - self.floor
        moving_away = gap * self.direction.value < 0
        return abs(gap) + (FLOORS if moving_away else 0) + 2 * (len(self.riders) + len(self.assigned))

    def step(self, now, delivered):
        if self.doors is Doors.OPEN:
            self.doors = Doors.CLOSED
            return
        stops = self.stops()
        if not stops:
            self.direction = Direction.IDLE
        elif self.floor in stops:
            self.exchange(now, delivered)
        else:
            if not any((stop - self.floor) * self.direction.value > 0 for stop in stops):
                self.direction = Direction.UP if max(stops) > self.floor else Direction.DOWN
            self.floor += self.direction.value
            self.distance += 1

    def exchange(self, now, delivered):
        self.doors = Doors.OPEN
        delivered.extend((rider, now) for rider in self.riders if rider.destination == self.floor)
        self.riders = [rider for rider in self.riders if rider.destination != self.floor]
        for passenger in list(self.assigned):
            if passenger.origin == self.floor and not self.is_full:
                passenger.boarded = now
                self.assigned.remove(passenger)
                self.riders.append(passenger)


def simulate(count, rng):
    elevators = [Elevator() for _ in range(count)]
    delivered = []
    for now in range(SECONDS):
        if rng.random() < 0.4:
            origin = 0 if rng.random() < 0.5 else rng.randrange(FLOORS)
            destination = rng.choice([floor for floor in range(FLOORS) if floor != origin])
            passenger = Passenger(origin, destination, now)
            min(elevators, key=lambda elevator: elevator.cost(passenger)).assigned.append(passenger)
        for elevator in elevators:
            elevator.step(now, delivered)
    return elevators, delivered


def main():
    for count in (3, 5):
        elevators, delivered = simulate(count, random.Random(7))
        waits = [passenger.boarded - passenger.arrived for passenger, _ in delivered]
        rides = [left - passenger.boarded for passenger, left in delivered]
        print(f"{count} elevators: {len(delivered)} delivered, wait {sum(waits) / len(waits):.2f} s (max {max(waits)}), "
              f"ride {sum(rides) / len(rides):.2f} s, {sum(elevator.distance for elevator in elevators)} floors")


if __name__ == "__main__":
    main()
