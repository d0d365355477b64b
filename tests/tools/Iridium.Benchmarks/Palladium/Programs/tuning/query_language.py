"""Parses filters such as `age >= 30 and not (city = 'Oslo')` and runs them over records."""
import operator
import random
from abc import ABC, abstractmethod

QUERIES = 4200
COMPARISONS = {"=": operator.eq, "!=": operator.ne, "<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}


class Node(ABC):
    @abstractmethod
    def matches(self, record): ...


class Comparison(Node):
    def __init__(self, path, symbol, value):
        self.path, self.compare, self.value = path.split("."), COMPARISONS[symbol], value

    def matches(self, record):
        for key in self.path:
            if not isinstance(record, dict) or key not in record:
                return False
            record = record[key]
        return self.compare(record, self.value)


class Not(Node):
    def __init__(self, operand):
        self.operand = operand

    def matches(self, record):
        return not self.operand.matches(record)


class Junction(Node):
    def __init__(self, combine, operands):
        self.combine, self.operands = combine, operands

    def matches(self, record):
        return self.combine(operand.matches(record) for operand in self.operands)


def tokenize(text):
    position = 0
    while position < len(text):
        char, start = text[position], position
        position += 1
        if char.isspace():
            continue
        if char == "'":
            position = text.index("'", position) + 1
            yield "value", text[start + 1:position - 1]
        elif char.isalnum():
            while position < len(text) and (text[position].isalnum() or text[position] in "._"):
                position += 1
            word = text[start:position]
            yield ("value", int(word)) if word.isdigit() else ("word", word)
        else:
            if char in "<>!" and text[position:position + 1] == "=":
                position += 1
            yield "symbol", text[start:position]
    yield "end", None


class Parser:
    def __init__(self, text):
        self.tokens = tokenize(text)
        self.current = next(self.tokens)

    def take(self, kind):
        if self.current[0] != kind:
            raise SyntaxError(f"expected a {kind}, found {self.current[1]!r}")
        value, self.current = self.current[1], next(self.tokens)
        return value

    def accept(self, kind, text):
        return self.current == (kind, text) and self.take(kind) == text

    def junction(self, word, combine, parse_operand):
        operands = [parse_operand()]
        while self.accept("word", word):
            operands.append(parse_operand())
        return operands[0] if len(operands) == 1 else Junction(combine, operands)

    def expression(self):
        return self.junction("or", any, lambda: self.junction("and", all, self.factor))

    def factor(self):
        if self.accept("word", "not"):
            return Not(self.factor())
        if self.accept("symbol", "("):
            inner = self.expression()
            self.take("symbol")
            return inner
        return Comparison(self.take("word"), self.take("symbol"), self.take("value"))


def random_query(rng, depth):
    if depth == 0 or rng.random() < 0.2:
        if rng.random() < 0.3:
            return f"address.city {rng.choice(['=', '!='])} '{rng.choice(['Oslo', 'Rome', 'Bern'])}'"
        return f"{rng.choice(['age', 'orders', 'plan.seats'])} {rng.choice(list(COMPARISONS))} {rng.randint(0, 60)}"
    joined = rng.choice([" and ", " or "]).join(random_query(rng, depth - 1) for _ in range(rng.randint(2, 3)))
    return f"not ({joined})" if rng.random() < 0.2 else f"({joined})"


def main():
    rng = random.Random(19)
    records = [{"age": rng.randint(18, 70), "orders": rng.randint(0, 50), "address": {"city": rng.choice(["Oslo", "Rome", "Bern"])},
                "plan": {"seats": rng.randint(1, 60)} if n % 3 else None} for n in range(60)]
    found = errors = 0
    for number in range(QUERIES):
        text = random_query(rng, 3)
        try:
            query = Parser(text[:-1] if number % 40 == 0 and text.endswith(")") else text).expression()
        except SyntaxError:
            errors += 1
        else:
            found += len(list(filter(query.matches, records)))
    print(found, "matches,", errors, "syntax errors")


if __name__ == "__main__":
    main()
