"""Reads sales from CSV, cleans them, and prints a pivot table and rankings."""
import csv
import io
import random
import statistics
from collections import defaultdict
from itertools import accumulate, groupby
from operator import itemgetter

ROWS = 75000
REGIONS = ["North", "South", "East", "West"]
PRODUCTS = {"Desk, oak": 349.0, "Chair": 89.5, 'Monitor 27"': 229.99, "Lamp": 24.9, "Cable": 4.5, "Shelf": 119.0}


def export(rng):
    output = io.StringIO()
    writer = csv.writer(output)
    writer.writerow(["date", "region", "seller", "product", "quantity", "price"])
    products = list(PRODUCTS)
    for _ in range(ROWS):
        product = rng.choice(products)
        region = rng.choice(REGIONS)
        writer.writerow([
            "2025-%02d-%02d" % (rng.randint(1, 12), rng.randint(1, 28)),
            " " + region.lower() if rng.random() < 0.1 else region,
            "seller%02d" % rng.randint(1, 40),
            product,
            "n/a" if rng.random() < 0.02 else rng.randint(1, 9),
            round(PRODUCTS[product] * rng.uniform(0.8, 1.0), 2),
        ])
    return output.getvalue()


def load(text):
    rows, rejected = [], 0
    for row in csv.DictReader(io.StringIO(text)):
        try:
            row["quantity"] = int(row["quantity"])
            row["price"] = float(row["price"])
        except ValueError:
            rejected += 1
            continue
        row["region"] = row["region"].strip().title()
        row["month"] = row["date"][:7]
        row["revenue"] = row["quantity"] * row["price"]
        rows.append(row)
    return rows, rejected


def pivot(rows, down, across):
    table = defaultdict(lambda: defaultdict(float))
    for row in rows:
        table[row[down]][row[across]] += row["revenue"]
    return table


def print_pivot(table):
    columns = sorted({column for cells in table.values() for column in cells})
    print("".ljust(14) + "".join(column.rjust(14) for column in columns))
    for label in sorted(table):
        print(label.ljust(14) + "".join(f"{table[label][column]:>14,.0f}" for column in columns))


def main():
    rows, rejected = load(export(random.Random(5)))
    print(len(rows), "rows,", rejected, "rejected")
    print_pivot(pivot(rows, "month", "region"))
    print_pivot(pivot(rows, "product", "region"))

    rows.sort(key=itemgetter("seller", "date"))
    sellers = []
    for seller, sales in groupby(rows, key=itemgetter("seller")):
        amounts = [sale["revenue"] for sale in sales]
        days_to_target = next((i for i, total in enumerate(accumulate(amounts)) if total > 100_000), None)
        sellers.append((seller, sum(amounts), statistics.median(amounts), days_to_target))
    for rank, (seller, total, median, sales) in enumerate(sorted(sellers, key=itemgetter(1), reverse=True)[:5], 1):
        print("{}. {} {:,.2f} (median {:.2f}, target after {} sales)".format(rank, seller, total, median, sales))


if __name__ == "__main__":
    main()
