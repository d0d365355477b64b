"""Matches limit and market orders by price and time, and builds candles from the trades."""
import bisect
import random
from collections import OrderedDict, defaultdict, namedtuple
from enum import IntEnum

ORDERS = 170000
Trade = namedtuple("Trade", ["time", "price", "quantity", "buyer", "seller"])


class Side(IntEnum):
    BUY = 1
    SELL = -1

    @property
    def opposite(self):
        return Side(-self)


class Order:
    __slots__ = ("id", "trader", "side", "price", "quantity")

    def __init__(self, id, trader, side, price, quantity):
        self.id = id
        self.trader = trader
        self.side = side
        self.price = price
        self.quantity = quantity

    def accepts(self, price):
        return self.price is None or (self.price - price) * self.side >= 0


class Book:
    def __init__(self):
        self.prices = {Side.BUY: [], Side.SELL: []}
        self.levels = {}
        self.resting = {}
        self.trades = []

    def best(self, side):
        prices = self.prices[side]
        if not prices:
            return None
        return prices[-1] if side == Side.BUY else prices[0]

    def submit(self, order):
        other = order.side.opposite
        while order.quantity and (price := self.best(other)) is not None and order.accepts(price):
            maker = next(iter(self.levels[other, price].values()))
            quantity = min(order.quantity, maker.quantity)
            buyer, seller = (order, maker) if order.side == Side.BUY else (maker, order)
            self.trades.append(Trade(order.id, price, quantity, buyer.trader, seller.trader))
            order.quantity -= quantity
            maker.quantity -= quantity
            if maker.quantity == 0:
                self.cancel(maker.id)
        if order.quantity and order.price is not None:
            key = order.side, order.price
            if key not in self.levels:
                self.levels[key] = OrderedDict()
                bisect.insort(self.prices[order.side], order.price)
            self.levels[key][order.id] = self.resting[order.id] = order

    def cancel(self, order_id):
        order = self.resting.pop(order_id, None)
        if order is None:
            return False
        level = self.levels[order.side, order.price]
        del level[order_id]
        if not level:
            del self.levels[order.side, order.price]
            self.prices[order.side].remove(order.price)
        return True


def main():
    rng = random.Random(17)
    book, middle, canceled = Book(), 10000.0, 0
    for number in range(ORDERS):
        middle += rng.gauss(0, 0.4)
        if rng.random() < 0.25:
            canceled += book.cancel(number - rng.randint(1, 60))
            continue
        side = Side.BUY if rng.random() < 0.5 else Side.SELL
        price = None if rng.random() < 0.1 else round(middle) - side * rng.randint(-3, 10)
        book.submit(Order(number, rng.randrange(50), side, price, rng.randint(1, 20) * 10))

    candles, positions = defaultdict(list), defaultdict(int)
    for trade in book.trades:
        candles[trade.time * 6 // ORDERS].append(trade)
        positions[trade.buyer] += trade.quantity
        positions[trade.seller] -= trade.quantity
    for period, trades in candles.items():
        prices = [trade.price for trade in trades]
        average = sum(t.price * t.quantity for t in trades) / sum(t.quantity for t in trades)
        print(period, prices[0], max(prices), min(prices), prices[-1], f"{average:.2f}")
    print(len(book.trades), "trades,", canceled, "canceled, largest position", max(positions.items(), key=lambda item: abs(item[1])))


if __name__ == "__main__":
    main()
