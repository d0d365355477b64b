# Keys that the program compares are compared in CPython's order, which a program can see.
class Key:
    def __init__(self, value):
        self.value = value

    def __lt__(self, other):
        asked.append((self.value, other.value))
        return self.value < other.value


for values in ([3, 1, 2], [5, 4, 4, 1, 9], [1, 1, 1, 0], list(range(8)), [7, 6, 5, 8, 2, 2, 0, 3, 1, 9]):
    for is_reversed in (False, True):
        asked = []
        print([key.value for key in sorted(map(Key, values), reverse=is_reversed)], asked)
