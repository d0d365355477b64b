"""Adds up purchases, one per line, such as: tea 3.50. An empty line ends the input."""

total = 0.0
while line := input():
    what, price = line.rsplit(" ", 1)
    total += float(price)
    print(f"{what}, that makes {total:.2f}")
print(f"Thank you: {total:.2f}")
