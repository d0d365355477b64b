"""Validates shopping carts and applies the best combination of promotions."""
import random
from itertools import combinations

CARTS = 20000
CATALOG = {
    f"{category[:3].upper()}-{n}": {"category": category, "price": 199 + (n * 731 + len(category) * 97) % 6000, "grams": 50 + n * 45}
    for category in ("books", "games", "garden", "kitchen") for n in range(25)
}
PROMOTIONS = [
    {"code": "BOOKS10", "type": "percent", "category": "books", "percent": 10, "stackable": True},
    {"code": "3FOR2", "type": "multibuy", "category": "kitchen", "buy": 3, "stackable": True},
    {"code": "BIG20", "type": "fixed", "minimum": 20000, "amount": 2000},
    {"code": "GOLD5", "type": "percent", "percent": 5, "tiers": ["gold", "platinum"], "stackable": True},
    {"code": "WELCOME", "type": "fixed", "minimum": 3000, "amount": 750, "first_order": True},
]


def validate(cart):
    problems = []
    if not cart.get("items"):
        problems.append("the cart is empty")
    for position, item in enumerate(cart.get("items", []), start=1):
        if item["sku"] not in CATALOG:
            problems.append(f"item {position}: unknown product {item['sku']!r}")
        elif not isinstance(item["quantity"], int) or not 0 < item["quantity"] <= 10:
            problems.append(f"item {position}: bad quantity")
    return problems


def is_eligible(promotion, customer, subtotal):
    if subtotal < promotion.get("minimum", 0):
        return False
    if "tiers" in promotion and customer["tier"] not in promotion["tiers"]:
        return False
    return not (promotion.get("first_order") and customer["orders"] > 0)


def discount(promotion, lines):
    matching = [line for line in lines if promotion.get("category") in (None, line["category"])]
    if promotion["type"] == "percent":
        return sum(line["price"] * line["quantity"] for line in matching) * promotion["percent"] // 100
    elif promotion["type"] == "multibuy":
        units = sorted((line["price"] for line in matching for _ in range(line["quantity"])), reverse=True)
        return sum(units[promotion["buy"] - 1::promotion["buy"]])
    return promotion["amount"]


def shipping(lines, country):
    grams = sum(line["grams"] * line["quantity"] for line in lines)
    base = {"DE": 395, "AT": 595}.get(country, 995)
    return base + max(0, -(-(grams - 2000) // 1000)) * 120


def checkout(cart):
    problems = validate(cart)
    if problems:
        return {"ok": False, "problems": problems}
    lines = [{**item, **CATALOG[item["sku"]]} for item in cart["items"]]
    subtotal = sum(line["price"] * line["quantity"] for line in lines)
    eligible = [p for p in PROMOTIONS if is_eligible(p, cart["customer"], subtotal)]
    best, best_codes = 0, []
    for size in range(1, len(eligible) + 1):
        for group in combinations(eligible, size):
            if sum(not p.get("stackable", False) for p in group) > 1:
                continue
            saved = sum(discount(p, lines) for p in group)
            if saved > best:
                best, best_codes = saved, [p["code"] for p in group]
    return dict(ok=True, total=subtotal - best + shipping(lines, cart["customer"]["country"]), codes=best_codes)


def main():
    rng = random.Random(4)
    skus = list(CATALOG) + ["OLD-1"]
    revenue, refused, uses = 0, 0, {}
    for _ in range(CARTS):
        result = checkout({
            "customer": {"tier": rng.choice(["none", "silver", "gold"]), "orders": rng.randrange(4), "country": rng.choice(["DE", "AT", "FR"])},
            "items": [{"sku": rng.choice(skus), "quantity": rng.randint(1, 4)} for _ in range(rng.randrange(9))],
        })
        if not result["ok"]:
            refused += 1
            continue
        revenue += result["total"]
        for code in result["codes"]:
            uses[code] = uses.get(code, 0) + 1
    print("revenue %d.%02d, %d refused" % (*divmod(revenue, 100), refused))
    print(", ".join(f"{code}={count}" for code, count in sorted(uses.items())))


if __name__ == "__main__":
    main()
