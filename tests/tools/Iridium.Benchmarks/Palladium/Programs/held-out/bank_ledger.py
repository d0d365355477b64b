"""Keeps a double-entry ledger with transactions that roll back, interest, and statements."""
import random
from contextlib import contextmanager
from datetime import date, timedelta
from decimal import Decimal

DAYS = 730
ZERO = Decimal("0.00")


class LedgerError(Exception):
    pass


class InsufficientFunds(LedgerError):
    def __init__(self, account, missing):
        super().__init__(f"{account.name} is short by {missing}")
        self.missing = missing


class Account:
    overdraft = ZERO

    def __init__(self, name):
        self.name = name
        self.balance = ZERO
        self.entries = []

    def post(self, day, amount, memo):
        if amount < 0 and self.balance + amount < -self.overdraft:
            raise InsufficientFunds(self, -(self.balance + amount + self.overdraft))
        self.balance += amount
        self.entries.append((day, amount, memo))

    def monthly_interest(self):
        return ZERO


class Checking(Account):
    overdraft = Decimal("500.00")

    def monthly_interest(self):
        return round(self.balance * Decimal("0.01"), 2) if self.balance < 0 else super().monthly_interest()


class Savings(Account):
    def monthly_interest(self):
        return round(self.balance * Decimal("0.025") / 12, 2)


class House(Account):
    overdraft = Decimal("1e12")


class Ledger:
    def __init__(self):
        self.house = House("bank")
        self._posted = []

    @contextmanager
    def transaction(self):
        self._posted = []
        try:
            yield self
        except LedgerError:
            for account in reversed(self._posted):
                _, amount, _ = account.entries.pop()
                account.balance -= amount
            raise

    def transfer(self, day, source, target, amount, memo=""):
        for account, change in ((target, amount), (source, -amount)):
            account.post(day, change, memo)
            self._posted.append(account)


def main():
    rng = random.Random(2)
    ledger = Ledger()
    accounts = [(Savings if n % 3 == 0 else Checking)(f"acct-{n:03d}") for n in range(150)]
    failures = {}
    for offset in range(DAYS):
        day = date(2023, 1, 1) + timedelta(days=offset)
        if day.day == 1:
            for account in accounts:
                ledger.transfer(day, ledger.house, account, Decimal(60) + account.monthly_interest(), "salary and interest")
        for _ in range(120):
            source, target = rng.sample(accounts, 2)
            amount = Decimal(f"{rng.randint(1, 400)}.{rng.randint(0, 99):02d}")
            try:
                with ledger.transaction():
                    ledger.transfer(day, source, target, amount, "payment to " + target.name)
                    if amount > 300:
                        ledger.transfer(day, source, ledger.house, Decimal("0.50"), "fee")
            except InsufficientFunds as error:
                failures[type(source).__name__] = failures.get(type(source).__name__, ZERO) + error.missing
    print("balanced:", sum(a.balance for a in accounts) + ledger.house.balance == 0, sorted(failures.items()))
    richest = max(accounts, key=lambda account: account.balance)
    for day, amount, memo in richest.entries[-5:]:
        print(f"{day} {memo:<24}{amount:>10}")


if __name__ == "__main__":
    main()
