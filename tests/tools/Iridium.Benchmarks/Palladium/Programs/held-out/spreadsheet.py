"""A spreadsheet whose cells hold formulas in reverse Polish notation and recalculate when inputs change."""
import functools
import operator
import random

EDITS = 2300
ROWS = 60
BINARY = {"+": operator.add, "-": operator.sub, "*": operator.mul, "/": operator.truediv}
AGGREGATES = {"SUM": sum, "MAX": max, "AVG": lambda values: sum(values) / len(values)}


def counted(function):
    @functools.wraps(function)
    def wrapper(self, *args, **kwargs):
        self.evaluations += 1
        return function(self, *args, **kwargs)
    return wrapper


@functools.cache
def expand(area):
    first, last = area.split(":")
    return tuple(chr(column) + str(row) for column in range(ord(first[0]), ord(last[0]) + 1) for row in range(int(first[1:]), int(last[1:]) + 1))


class Sheet:
    def __init__(self):
        self.formulas = {}
        self.values = {}
        self.readers = {}
        self.evaluations = 0

    def __setitem__(self, cell, content):
        self.formulas[cell] = str(content).split()
        self.invalidate(cell)

    def __getitem__(self, cell):
        try:
            return self.values[cell]
        except KeyError:
            value = self.values[cell] = self.evaluate(cell)
            return value

    def invalidate(self, cell):
        self.values.pop(cell, None)
        for reader in self.readers.pop(cell, ()):
            self.invalidate(reader)

    def read(self, cell, reader):
        self.readers.setdefault(cell, set()).add(reader)
        return self[cell]

    @counted
    def evaluate(self, cell):
        stack = []
        for token in self.formulas.get(cell, ["0"]):
            if token in BINARY:
                right, left = stack.pop(), stack.pop()
                try:
                    stack.append(BINARY[token](left, right))
                except ZeroDivisionError:
                    stack.append(0.0)
            elif token in AGGREGATES:
                stack.append(AGGREGATES[token](stack.pop()))
            elif ":" in token:
                stack.append([self.read(other, cell) for other in expand(token)])
            elif token[0].isalpha():
                stack.append(self.read(token, cell))
            else:
                stack.append(float(token))
        return stack[-1]


def main():
    rng = random.Random(20)
    sheet = Sheet()
    for row in range(1, ROWS + 1):
        sheet[f"A{row}"] = rng.randint(0, 20)
        sheet[f"B{row}"] = rng.randint(100, 9999) / 100
        sheet[f"C{row}"] = f"A{row} B{row} * 1.19 *"
        sheet[f"D{row}"] = f"D{row - 1} C{row} +"
        sheet[f"E{row}"] = f"C{row} G1 / 100 *"
        sheet[f"F{row}"] = f"C{max(1, row - 4)}:C{row} AVG A{row} /"
    sheet["G1"] = f"C1:C{ROWS} SUM"
    sheet["G2"] = f"E1:F{ROWS} MAX"
    checksum = 0.0
    for _ in range(EDITS):
        sheet[rng.choice("AB") + str(rng.randint(1, ROWS))] = rng.randint(0, 50)
        checksum += sum(sheet[f"D{row}"] for row in range(10, ROWS + 1, 10)) + sheet["G2"]
    print(sheet.evaluations, "evaluations, checksum {:.4f}".format(checksum))
    for row in range(1, 4):
        print(" ".join("%9.2f" % sheet[column + str(row)] for column in "ABCDEF"))


if __name__ == "__main__":
    main()
