from graphlib import CycleError, TopologicalSorter

print(*TopologicalSorter({"ship": ["pack", "pay"], "pack": ["pick"], "pay": [], "bill": ["pay"]}).static_order())
try:
    TopologicalSorter({1: [0], 2: [1, 4], 3: [2], 4: [3]}).prepare()
except CycleError as error:
    print(error)
