"""Finds regions and routes on a map with walls and rough terrain: flood fill, BFS and A*."""
from collections import deque
from heapq import heappop, heappush

ROUTES = 40
WIDTH, HEIGHT = 120, 80
COSTS = {".": 1, ",": 3, "~": 8}
DIRECTIONS = [(0, 1), (1, 0), (0, -1), (-1, 0)]


class Generator:
    def __init__(self, seed):
        self.state = seed

    def below(self, limit):
        self.state = (self.state * 1103515245 + 12345) & 0x7FFFFFFF
        return (self.state >> 8) % limit


def neighbors(grid, x, y):
    for dx, dy in DIRECTIONS:
        nx, ny = x + dx, y + dy
        if 0 <= nx < WIDTH and 0 <= ny < HEIGHT and grid[ny][nx] != "#":
            yield nx, ny


def breadth_first(grid, start):
    steps = {start: 0}
    queue = deque([start])
    while queue:
        cell = queue.popleft()
        for neighbor in neighbors(grid, *cell):
            if neighbor not in steps:
                steps[neighbor] = steps[cell] + 1
                queue.append(neighbor)
    return steps


def regions(grid):
    seen, found = set(), []
    for y, row in enumerate(grid):
        for x, cell in enumerate(row):
            if cell != "#" and (x, y) not in seen:
                region = list(breadth_first(grid, (x, y)))
                seen.update(region)
                found.append(region)
    return sorted(found, key=len, reverse=True)


def a_star(grid, start, goal):
    frontier = [(0, 0, start)]
    best, came_from = {start: 0}, {}
    while frontier:
        _, cost, cell = heappop(frontier)
        if cell == goal:
            path = [cell]
            while path[-1] in came_from:
                path.append(came_from[path[-1]])
            return cost, path[::-1]
        if cost > best[cell]:
            continue
        for x, y in neighbors(grid, cell[0], cell[1]):
            new_cost = cost + COSTS[grid[y][x]]
            if new_cost < best.get((x, y), float("inf")):
                best[(x, y)] = new_cost
                came_from[(x, y)] = cell
                heappush(frontier, (new_cost + abs(goal[0] - x) + abs(goal[1] - y), new_cost, (x, y)))
    return None, []


def main():
    generator = Generator(8)
    grid = ["".join("......,,~###"[generator.below(12)] for _ in range(WIDTH)) for _ in range(HEIGHT)]
    found = regions(grid)
    land = found[0]
    print(len(found), "regions; the largest has", len(land), "cells")
    total_cost = detour = 0
    for _ in range(ROUTES):
        start, goal = land[generator.below(len(land))], land[generator.below(len(land))]
        cost, path = a_star(grid, start, goal)
        total_cost += cost
        detour += len(path) - 1 - breadth_first(grid, start)[goal]
    print("cost", total_cost, "extra steps", detour)


if __name__ == "__main__":
    main()
