"""Normalizes contact records, finds likely duplicates, and merges each cluster."""
import itertools
import random
import re
from collections import Counter

PEOPLE = 6000
FIRST = "Anna Ben Carla David Elena Farid Greta Hugo Ines Jonas Katya Liam Mara Noor Oscar Priya".split()
STREETS = ["Mill Street", "High Road", "Station Avenue", "Church Lane", "Park Street"]
ABBREVIATIONS = {"st": "street", "rd": "road", "ave": "avenue", "ln": "lane"}
SOUNDS = {letter: str(code) for code, letters in enumerate(["bfpv", "cgjkqsxz", "dt", "l", "mn", "r"], 1) for letter in letters}


class DisjointSets:
    def __init__(self, size):
        self.parent = list(range(size))

    def find(self, item):
        while self.parent[item] != item:
            self.parent[item] = self.parent[self.parent[item]]
            item = self.parent[item]
        return item

    def union(self, a, b):
        self.parent[self.find(a)] = self.find(b)


def soundex(name):
    codes = [code for code, _ in itertools.groupby(SOUNDS.get(letter, "") for letter in name)]
    return (name[0] + "".join(codes[1:])).ljust(4, "0")[:4]


def trigrams(text):
    padded = f"  {text} "
    return {padded[i:i + 3] for i in range(len(padded) - 2)}


def normalize(record):
    name = " ".join(record["name"].split()).casefold()
    if "," in name:
        last, first = name.split(", ")
        name = first + " " + last
    address = " ".join(ABBREVIATIONS.get(word, word) for word in re.findall(r"\w+", record["address"].lower()))
    phone = re.sub(r"\D", "", record.get("phone") or "")[-9:]
    return record | {"name": name, "address": address, "phone": phone, "grams": trigrams(name + " " + address)}


def similarity(a, b):
    score = len(a["grams"] & b["grams"]) / len(a["grams"] | b["grams"])
    return score + 0.3 if a["phone"] and a["phone"] == b["phone"] else score


def invent(rng):
    for _ in range(PEOPLE):
        first = rng.choice(FIRST)
        last = "".join(rng.choice("bdghklmnrstw") + rng.choice("aeiou") for _ in range(3)).title()
        address, phone = f"{rng.randint(1, 200)} {rng.choice(STREETS)}", rng.randint(10 ** 8, 10 ** 9 - 1)
        yield {"name": f"{first} {last}", "address": address, "phone": f"+44 {phone}"}
        while rng.random() < 0.35:
            yield {"name": rng.choice([f"{last.upper()}, {first}", f" {first}  {last}e", f"{first[0]}. {last}"]),
                   "address": address.replace("Street", "St.").replace("Road", "Rd"), "phone": rng.choice([None, f"(0) {phone:_}"])}


def main():
    records = [normalize(record) for record in invent(random.Random(18))]
    blocks = {}
    for index, record in enumerate(records):
        blocks.setdefault(soundex(record["name"].rsplit(" ", 1)[-1]), []).append(index)
    sets, compared = DisjointSets(len(records)), 0
    for members in blocks.values():
        for a, b in itertools.combinations(members, 2):
            compared += 1
            if similarity(records[a], records[b]) >= 0.7:
                sets.union(a, b)
    clusters = {}
    for index, record in enumerate(records):
        clusters.setdefault(sets.find(index), []).append(record)
    merged = [{key: max((record[key] for record in cluster), key=len) for key in ("name", "address", "phone")} for cluster in clusters.values()]
    print(len(records), "records,", compared, "comparisons,", len(merged), "people")
    print(sorted(Counter(map(len, clusters.values())).items()), min(merged, key=lambda person: person["name"]))


if __name__ == "__main__":
    main()
