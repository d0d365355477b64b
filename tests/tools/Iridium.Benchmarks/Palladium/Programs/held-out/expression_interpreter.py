"""Tokenizes, parses and evaluates a small language with variables, conditions and functions."""
import re
from dataclasses import dataclass

RUNS = 160
TOKEN = re.compile(r"\s*(?:(\d+)|([A-Za-z_]\w*)|(==|<=|[-+*/%<(),=;]))")
PRECEDENCE = {"==": 1, "<": 1, "<=": 1, "+": 2, "-": 2, "*": 3, "/": 3, "%": 3}
SOURCE = """
    def fib(n) = if n < 2 then n else fib(n - 1) + fib(n - 2);
    def gcd(a, b) = if b == 0 then a else gcd(b, a % b);
    def steps(n) = if n == 1 then 0 else 1 + steps(if n % 2 == 0 then n / 2 else 3 * n + 1);
    def total(n) = if n <= 0 then 0 else gcd(n * 12, 360) + total(n - 1);
    fib({a}) + steps({b}) * (total(40) - 7);
"""


@dataclass
class Binary:
    operator: str
    left: object
    right: object


@dataclass
class Conditional:
    test: object
    then: object
    otherwise: object


@dataclass
class Call:
    name: str
    arguments: list


class Parser:
    def __init__(self, text):
        self.tokens = [int(m[1]) if m[1] else m[2] or m[3] for m in TOKEN.finditer(text)]
        self.position = 0

    def peek(self):
        return self.tokens[self.position] if self.position < len(self.tokens) else None

    def next(self, expected=None):
        token = self.peek()
        if expected is not None and token != expected:
            raise ValueError(f"expected {expected}, found {token}")
        self.position += 1
        return token

    def expression(self, minimum=1):
        left = self.atom()
        while PRECEDENCE.get(self.peek(), 0) >= minimum:
            operator = self.next()
            left = Binary(operator, left, self.expression(PRECEDENCE[operator] + 1))
        return left

    def until(self, closer):
        inner = self.expression()
        self.next(closer)
        return inner

    def atom(self):
        token = self.next()
        if token == "(":
            return self.until(")")
        if token == "if":
            return Conditional(self.until("then"), self.until("else"), self.expression())
        if self.peek() == "(":
            arguments = []
            while self.next() != ")":
                arguments.append(self.expression())
            return Call(token, arguments)
        return token


class Interpreter:
    OPERATORS = {
        "+": lambda a, b: a + b, "-": lambda a, b: a - b, "*": lambda a, b: a * b, "/": lambda a, b: a // b,
        "%": lambda a, b: a % b, "<": lambda a, b: a < b, "<=": lambda a, b: a <= b, "==": lambda a, b: a == b,
    }

    def __init__(self):
        self.functions = {}

    def evaluate(self, node, scope):
        if isinstance(node, int):
            return node
        if isinstance(node, str):
            return scope[node]
        return getattr(self, "visit_" + type(node).__name__.lower())(node, scope)

    def visit_binary(self, node, scope):
        return self.OPERATORS[node.operator](self.evaluate(node.left, scope), self.evaluate(node.right, scope))

    def visit_conditional(self, node, scope):
        return self.evaluate(node.then if self.evaluate(node.test, scope) else node.otherwise, scope)

    def visit_call(self, node, scope):
        parameters, body = self.functions[node.name]
        return self.evaluate(body, dict(zip(parameters, [self.evaluate(argument, scope) for argument in node.arguments])))

    def run(self, text):
        parser = Parser(text)
        while parser.peek() == "def":
            parser.next()
            head = parser.until("=")
            self.functions[head.name] = head.arguments, parser.until(";")
        return self.evaluate(parser.until(";"), {})


def main():
    results = [Interpreter().run(SOURCE.format(a=10 + run % 6, b=3 + run % 20)) for run in range(RUNS)]
    print(results[:8], sum(results))


if __name__ == "__main__":
    main()
