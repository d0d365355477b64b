"""Builds an inverted index, ranks documents with BM25, and corrects misspelled queries."""
import heapq
import math
import random
import string
from collections import Counter, defaultdict

DOCUMENTS = 1300
STOP_WORDS = frozenset("the of and to in is for on".split())
PUNCTUATION = str.maketrans("", "", string.punctuation)


def stem(word):
    for suffix in ("ing", "ed", "es", "s"):
        if word.endswith(suffix) and len(word) - len(suffix) >= 3:
            return word[:-len(suffix)]
    return word


def analyze(text):
    return [stem(word) for word in text.lower().translate(PUNCTUATION).split() if word not in STOP_WORDS]


def edit_distance(a, b):
    previous = list(range(len(b) + 1))
    for i, x in enumerate(a, 1):
        current = [i]
        for j, y in enumerate(b, 1):
            current.append(min(previous[j] + 1, current[j - 1] + 1, previous[j - 1] + (x != y)))
        previous = current
    return previous[-1]


class Index:
    def __init__(self):
        self.postings = defaultdict(dict)
        self.lengths = []

    def add(self, text):
        terms = analyze(text)
        for term, count in Counter(terms).items():
            self.postings[term][len(self.lengths)] = count
        self.lengths.append(len(terms))

    def correct(self, term):
        if term in self.postings:
            return term
        candidates = [known for known in self.postings if known[0] == term[0] and abs(len(known) - len(term)) <= 1]
        return min(candidates, key=lambda known: (edit_distance(term, known), known), default=term)

    def search(self, query, limit=5, k1=1.2, b=0.75):
        average = sum(self.lengths) / len(self.lengths)
        scores = defaultdict(float)
        for term in map(self.correct, analyze(query)):
            documents = self.postings.get(term, {})
            idf = math.log(1 + (len(self.lengths) - len(documents) + 0.5) / (len(documents) + 0.5))
            for document, count in documents.items():
                scores[document] += idf * count * (k1 + 1) / (count + k1 * (1 - b + b * self.lengths[document] / average))
        return heapq.nlargest(limit, scores.items(), key=lambda item: (round(item[1], 9), -item[0]))


def main():
    rng = random.Random(6)
    syllables = [c + v for c in "bdfgklmnprstv" for v in "aeiou"]
    vocabulary = sorted(STOP_WORDS) + ["".join(rng.choices(syllables, k=rng.randint(2, 4))) for _ in range(1500)]

    def word():
        return vocabulary[int(rng.random() ** 3 * len(vocabulary))] + rng.choice(["", "", "", "s", "ing", ",", "."])

    index = Index()
    for _ in range(DOCUMENTS):
        index.add(" ".join(word() for _ in range(rng.randint(30, 150))).capitalize())
    checksum = 0
    for number in range(DOCUMENTS // 2):
        query = " ".join(word() for _ in range(3))
        if number % 4 == 0:
            query = query[:2] + "x" + query[3:]
        hits = index.search(query)
        checksum += sum(document for document, _ in hits)
    print(len(index.postings), "terms, checksum", checksum)
    print(query, [(document, f"{score:.3f}") for document, score in hits])


if __name__ == "__main__":
    main()
