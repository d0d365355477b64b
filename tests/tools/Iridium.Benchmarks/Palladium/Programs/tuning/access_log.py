"""Parses a web server's access log and reports traffic, errors and sessions."""
import random
import re
from collections import Counter, defaultdict, namedtuple
from datetime import datetime, timedelta

LINES = 46000
LINE = re.compile(r'(?P<ip>\S+) - \[(?P<time>[^\]]+)\] "(?P<method>\w+) (?P<path>\S+)" (?P<status>\d{3}) (?P<size>\d+|-) (?P<ms>[\d.]+)')
Request = namedtuple("Request", "ip time method path status size ms")
PATHS = ["/", "/login", "/search?q={}", "/products/{}", "/products/{}/reviews", "/cart", "/api/orders/{}", "/static/app.js"]


def generate_log(rng, count):
    now = datetime(2025, 3, 1)
    for _ in range(count):
        now += timedelta(seconds=rng.randint(0, 9))
        if rng.random() < 0.01:
            yield "connection reset by peer"
            continue
        ip = f"10.0.{rng.randint(0, 3)}.{rng.randint(1, 120)}"
        method = "POST" if rng.random() < 0.15 else "GET"
        path = rng.choice(PATHS).format(rng.randint(1, 500))
        status = rng.choice([200] * 12 + [301, 304, 404, 500])
        size = "-" if status == 304 else rng.randint(200, 50000)
        yield f'{ip} - [{now.isoformat()}] "{method} {path}" {status} {size} {rng.random() ** 3 * 900:.1f}'


def parse(line):
    match = LINE.match(line)
    if not match:
        return None
    fields = match.groupdict()
    return Request(
        ip=fields["ip"],
        time=datetime.fromisoformat(fields["time"]),
        method=fields["method"],
        path=fields["path"],
        status=int(fields["status"]),
        size=0 if fields["size"] == "-" else int(fields["size"]),
        ms=float(fields["ms"]),
    )


def route(path):
    path = path.split("?", 1)[0]
    return "/".join(":id" if part.isdigit() else part for part in path.split("/"))


def percentile(values, share):
    ordered = sorted(values)
    return ordered[min(len(ordered) - 1, int(len(ordered) * share))]


def count_sessions(requests, gap=timedelta(minutes=30)):
    last_seen = {}
    sessions = 0
    for request in requests:
        previous = last_seen.get(request.ip)
        if previous is None or request.time - previous > gap:
            sessions += 1
        last_seen[request.ip] = request.time
    return sessions


def main():
    parsed = [parse(line) for line in generate_log(random.Random(1), LINES)]
    requests = [request for request in parsed if request is not None]
    print(f"{len(requests):,} requests, {len(parsed) - len(requests)} malformed, {count_sessions(requests):,} sessions")

    by_route = defaultdict(list)
    for request in requests:
        by_route[request.method, route(request.path)].append(request)
    for (method, name), group in sorted(by_route.items(), key=lambda item: (-len(item[1]), item[0])):
        times = [request.ms for request in group]
        errors = sum(1 for request in group if request.status >= 500)
        print(f"{method:<5}{name:<24}{len(group):>7}{errors / len(group):>8.1%}{percentile(times, 0.5):>8.1f}{percentile(times, 0.99):>8.1f}")

    print("busiest hours:", Counter(request.time.strftime("%d %H:00") for request in requests).most_common(3))
    traffic = Counter()
    for request in requests:
        traffic[request.ip] += request.size
    print("top clients:", traffic.most_common(3))


if __name__ == "__main__":
    main()
