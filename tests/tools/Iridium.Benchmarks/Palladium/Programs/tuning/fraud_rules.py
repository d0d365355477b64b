"""Scores payment events that arrive as JSON against a list of rules."""
import json
import math
import random
from collections import Counter, defaultdict, deque

EVENTS = 24000
CITIES = {"Berlin": (52.5, 13.4), "Paris": (48.9, 2.4), "Lagos": (6.5, 3.4), "Austin": (30.3, -97.7), "Lyon": (45.8, 4.8)}
RULES = []


def rule(points):
    def register(function):
        RULES.append((function.__name__, points, function))
        return function
    return register


def distance_km(a, b):
    (lat1, lon1), (lat2, lon2) = (map(math.radians, CITIES[city]) for city in (a, b))
    h = math.sin((lat2 - lat1) / 2) ** 2 + math.cos(lat1) * math.cos(lat2) * math.sin((lon2 - lon1) / 2) ** 2
    return 12742 * math.asin(math.sqrt(h))


@rule(30)
def unusual_amount(event, history):
    return len(history) >= 3 and event["amount"] > 4 * sum(past["amount"] for past in history) / len(history)


@rule(25)
def high_velocity(event, history):
    return len([past for past in history if event["time"] - past["time"] < 3600]) >= 3


@rule(40)
def impossible_travel(event, history):
    if not history or history[-1]["city"] == event["city"]:
        return False
    hours = max(event["time"] - history[-1]["time"], 1) / 3600
    return distance_km(history[-1]["city"], event["city"]) / hours > 900


@rule(15)
def new_device(event, history):
    return bool(history) and all(past["device"]["id"] != event["device"]["id"] for past in history)


@rule(20)
def risky_purchase(event, history):
    match event:
        case {"category": "gift_card" | "crypto", "amount": amount} if amount > 100:
            return True
        case {"device": {"rooted": True}, "card": {"present": False}}:
            return True
        case _:
            return event.get("email", "").lower().endswith(("@trash.example", "@temp.example"))


def make_event(rng, number):
    user = rng.randint(1, 300)
    return json.dumps({
        "id": f"evt_{number:06d}", "user": user, "time": number * 20 + rng.randint(0, 19),
        "amount": round(rng.expovariate(1 / 60), 2),
        "city": rng.choice(list(CITIES)) if rng.random() < 0.1 else "Berlin",
        "category": rng.choice(["food", "food", "travel", "clothes", "gift_card", "crypto"]),
        "email": f"User{user}@{'temp' if user % 50 == 0 else 'mail'}.example",
        "device": {"id": f"d{user}-{int(rng.random() < 0.05)}", "rooted": rng.random() < 0.03},
        "card": {"last4": str(1000 + user), "present": rng.random() < 0.4},
    })


def decide(event, history):
    hits = {name: points for name, points, applies in RULES if applies(event, history)}
    score = min(100, sum(hits.values()))
    action = "block" if score >= 60 else "review" if score >= 30 else "allow"
    return {"id": event["id"], "action": action, "score": score, "reasons": sorted(hits)}


def main():
    rng = random.Random(9)
    histories = defaultdict(lambda: deque(maxlen=12))
    actions, reasons, written = Counter(), Counter(), 0
    for number in range(EVENTS):
        event = json.loads(make_event(rng, number))
        decision = decide(event, histories[event["user"]])
        if decision["action"] != "block":
            histories[event["user"]].append(event)
        actions[decision["action"]] += 1
        reasons.update(decision["reasons"])
        written += len(json.dumps(decision))
    print(sorted(actions.items()), reasons.most_common(), written, sep="\n")


if __name__ == "__main__":
    main()
