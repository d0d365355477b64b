"""Simulates football seasons with Elo ratings and estimates each club's chances."""
import math
import random
from collections import Counter
from dataclasses import dataclass, field
from operator import attrgetter

SEASONS = 700
NAMES = "Ashford Brayton Corby Dunmore Elgin Fenwick Garston Holt Irvine Jarrow Kendal Leyton Marlow Newark Oban Penrith".split()


@dataclass
class Club:
    name: str
    rating: float
    won: int = 0
    drawn: int = 0
    lost: int = 0
    scored: int = 0
    conceded: int = 0
    form: list = field(default_factory=list, repr=False)

    @property
    def points(self):
        return 3 * self.won + self.drawn

    @property
    def difference(self):
        return self.scored - self.conceded

    def record(self, scored, conceded):
        self.scored += scored
        self.conceded += conceded
        if scored > conceded:
            self.won += 1
            result = "W"
        elif scored == conceded:
            self.drawn += 1
            result = "D"
        else:
            self.lost += 1
            result = "L"
        self.form = (self.form + [result])[-5:]


def fixtures(clubs):
    fixed, *rotating = clubs
    rounds = []
    for _ in range(len(rotating)):
        order = [fixed] + rotating
        half = len(order) // 2
        rounds.append(list(zip(order[:half], reversed(order[half:]))))
        rotating.insert(0, rotating.pop())
    return rounds + [[(away, home) for home, away in games] for games in rounds]


def poisson(rng, mean):
    limit, goals, product = math.exp(-mean), 0, rng.random()
    while product > limit:
        goals += 1
        product *= rng.random()
    return goals


def play(rng, home, away, k=20):
    expected = 1 / (1 + 10 ** ((away.rating - home.rating - 60) / 400))
    bonus = (home.form.count("W") - away.form.count("W")) * 0.02
    home_goals, away_goals = poisson(rng, 0.4 + 2 * expected + bonus), poisson(rng, 2.4 - 2 * expected - bonus)
    home.record(home_goals, away_goals)
    away.record(away_goals, home_goals)
    actual = 1 if home_goals > away_goals else 0.5 if home_goals == away_goals else 0
    home.rating += k * (actual - expected)
    away.rating -= k * (actual - expected)
    return home_goals, away_goals


def main():
    rng = random.Random(12)
    titles, relegations, scores = Counter(), Counter(), Counter()
    for _ in range(SEASONS):
        clubs = [Club(name, 1650.0 - 18 * rank) for rank, name in enumerate(NAMES)]
        for games in fixtures(clubs):
            scores.update(play(rng, home, away) for home, away in games)
            table = sorted(clubs, key=attrgetter("points", "difference", "scored"), reverse=True)
        titles[table[0].name] += 1
        relegations.update(club.name for club in table[-3:])
    for club in table:
        print(f"{club.name:10}{club.points:4}{club.difference:+5} {''.join(club.form)}"
              f"{titles[club.name] / SEASONS:8.1%}{relegations[club.name] / SEASONS:8.1%}")
    print(scores.most_common(4))


if __name__ == "__main__":
    main()
