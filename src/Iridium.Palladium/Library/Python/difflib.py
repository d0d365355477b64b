# The Ratcliff/Obershelp algorithm: find the longest common run, then recurse on both sides of it.
from _namedtuple import namedtuple
from _types import GenericAlias

Match = namedtuple("Match", "a b size", module="difflib")


class SequenceMatcher:
    __class_getitem__ = classmethod(GenericAlias)

    def __init__(self, isjunk=None, a="", b="", autojunk=True):
        self.isjunk = isjunk
        self.autojunk = autojunk
        self.set_seqs(a, b)

    def set_seqs(self, a, b):
        self.set_seq1(a)
        self.set_seq2(b)

    def set_seq1(self, a):
        self.a, self._blocks = a, None

    def set_seq2(self, b):
        self.b, self._blocks = b, None
        self._places = places = {}
        for place, item in enumerate(b):
            places.setdefault(item, []).append(place)
        self.bjunk = set(filter(self.isjunk, places)) if self.isjunk else set()
        most = len(b) // 100 + 1 if self.autojunk and len(b) >= 200 else len(b)
        self.bpopular = {item for item in places if len(places[item]) > most} - self.bjunk
        self.b2j = {item: places[item] for item in places if item not in self.bjunk and item not in self.bpopular}

    def find_longest_match(self, alo=0, ahi=None, blo=0, bhi=None):
        a, b = self.a, self.b
        ahi = len(a) if ahi is None else ahi
        bhi = len(b) if bhi is None else bhi
        left, right, size = alo, blo, 0
        runs = {}                              # the lengths of the runs that end at the current item, by their end in b
        for here in range(alo, ahi):
            runs = {there: runs.get(there - 1, 0) + 1 for there in self.b2j.get(a[here], ()) if blo <= there < bhi}
            for there, length in runs.items():
                if length > size:
                    left, right, size = here + 1 - length, there + 1 - length, length

        def joins(step, is_junk):
            here, there = left + step, right + step
            return alo <= here < ahi and blo <= there < bhi and (b[there] in self.bjunk) == is_junk and a[here] == b[there]

        for is_junk in (False, True):          # items that cannot start a run can still extend it
            while joins(-1, is_junk):
                left, right, size = left - 1, right - 1, size + 1
            while joins(size, is_junk):
                size += 1
        return Match(left, right, size)

    def get_matching_blocks(self):
        if self._blocks is None:
            found = []
            areas = [(0, len(self.a), 0, len(self.b))]
            for alo, ahi, blo, bhi in areas:
                left, right, size = run = self.find_longest_match(alo, ahi, blo, bhi)
                if size:
                    found.append(run)
                    areas += (alo, left, blo, right), (left + size, ahi, right + size, bhi)
            blocks = []
            for run in sorted(found):
                if blocks and run.a - blocks[-1].a == run.b - blocks[-1].b == blocks[-1].size:
                    blocks[-1] = blocks[-1]._replace(size=blocks[-1].size + run.size)
                else:
                    blocks.append(run)
            self._blocks = [*blocks, Match(len(self.a), len(self.b), 0)]
        return self._blocks

    def get_opcodes(self):
        steps = []
        here = there = 0
        for left, right, size in self.get_matching_blocks():
            if (here, there) != (left, right):
                steps.append(("insert" if here == left else "delete" if there == right else "replace", here, left, there, right))
            here, there = left + size, right + size
            if size:
                steps.append(("equal", left, here, right, there))
        return steps

    def get_grouped_opcodes(self, n=3):
        steps = self.get_opcodes()
        group = []
        for step in steps:
            tag, alo, ahi, blo, bhi = step
            if tag != "equal" or group and step is not steps[-1] and ahi - alo <= 2 * n:
                group.append(step)
                continue
            shown = min(n, ahi - alo)
            if group:
                yield [*group, (tag, alo, alo + shown, blo, blo + shown)]
            group = [] if step is steps[-1] else [(tag, ahi - shown, ahi, bhi - shown, bhi)]
        if group:
            yield group

    def _share(self, common):
        total = len(self.a) + len(self.b)
        return 2 * common / total if total else 1.0

    def ratio(self): return self._share(sum([block.size for block in self.get_matching_blocks()]))
    def real_quick_ratio(self): return self._share(min(len(self.a), len(self.b)))

    def quick_ratio(self):
        counts = {}
        for item in self.a:
            counts[item] = counts.get(item, 0) + 1
        return self._share(sum([min(count, len(self._places.get(item, ()))) for item, count in counts.items()]))


def get_close_matches(word, possibilities, n=3, cutoff=0.6):
    if n <= 0:
        raise ValueError(f"n must be > 0: {n!r}")
    if not 0 <= cutoff <= 1:
        raise ValueError(f"cutoff must be in [0.0, 1.0]: {cutoff!r}")
    matcher = SequenceMatcher(b=word)
    scored = []
    for other in possibilities:
        matcher.set_seq1(other)
        if matcher.real_quick_ratio() >= cutoff and matcher.quick_ratio() >= cutoff and (score := matcher.ratio()) >= cutoff:
            scored.append((score, other))
    return [other for _, other in sorted(scored, reverse=True)[:n]]


def _line_range(start, end):
    return str(end) if end - start == 1 else f"{start + (end > start)},{end - start}"


def unified_diff(a, b, fromfile="", tofile="", fromfiledate="", tofiledate="", n=3, lineterm="\n"):
    for line in (*a[:1], *b[:1]):
        if not isinstance(line, str):
            raise TypeError(f"lines to compare must be str, not {type(line).__name__} ({line!r})")
    for number, group in enumerate(SequenceMatcher(None, a, b).get_grouped_opcodes(n)):
        if number == 0:
            yield "--- " + fromfile + (fromfiledate and "\t" + fromfiledate) + lineterm
            yield "+++ " + tofile + (tofiledate and "\t" + tofiledate) + lineterm
        yield f"@@ -{_line_range(group[0][1], group[-1][2])} +{_line_range(group[0][3], group[-1][4])} @@{lineterm}"
        for tag, alo, ahi, blo, bhi in group:
            yield from [(" " if tag == "equal" else "-") + line for line in a[alo:ahi]]
            if tag != "equal":
                yield from ["+" + line for line in b[blo:bhi]]


def context_diff(a, b, fromfile="", tofile="", fromfiledate="", tofiledate="", n=3, lineterm="\n"):
    marks = {"equal": "  ", "replace": "! ", "delete": "- ", "insert": "+ "}

    def side(lines, steps, heading):
        start, end = steps[0][1], steps[-1][2]
        yield heading.format(f"{start + 1},{end}" if end - start > 1 else end) + lineterm
        if any([tag != "equal" and low < high for tag, low, high in steps]):
            yield from [marks[tag] + line for tag, low, high in steps for line in lines[low:high]]

    for number, group in enumerate(SequenceMatcher(None, a, b).get_grouped_opcodes(n)):
        if number == 0:
            yield "*** " + fromfile + (fromfiledate and "\t" + fromfiledate) + lineterm
            yield "--- " + tofile + (tofiledate and "\t" + tofiledate) + lineterm
        yield "*" * 15 + lineterm
        yield from side(a, [step[:3] for step in group], "*** {} ****")
        yield from side(b, [(step[0], *step[3:]) for step in group], "--- {} ----")


def IS_CHARACTER_JUNK(ch, ws=" \t"):
    return ch in ws


def _marked(mark, lines):
    return [f"{mark} {line}" for line in lines]


class Differ:
    def __init__(self, linejunk=None, charjunk=None):
        self.linejunk, self.charjunk = linejunk, charjunk

    def compare(self, a, b):
        for tag, alo, ahi, blo, bhi in SequenceMatcher(self.linejunk, a, b).get_opcodes():
            yield from _marked(" ", a[alo:ahi]) if tag == "equal" else self._changes(a[alo:ahi], b[blo:bhi])

    def _changes(self, old, new):
        if not (pair := self._nearest(old, new)):
            return _marked("+", new) + _marked("-", old) if len(new) < len(old) else _marked("-", old) + _marked("+", new)
        here, there = pair
        middle = _marked(" ", [old[here]]) if old[here] == new[there] else self._underlined(old[here], new[there])
        return [*self._changes(old[:here], new[:there]), *middle, *self._changes(old[here + 1:], new[there + 1:])]

    def _nearest(self, old, new):
        """Returns the indexes of the most similar lines. Equal lines are junk here and count only as a last resort."""
        best, alike, equal = 0.74, None, None
        for there, line in enumerate(new if old else ()):
            matcher = SequenceMatcher(self.charjunk, b=line)
            for here, other in enumerate(old):
                matcher.set_seq1(other)
                if other == line:
                    equal = equal or (here, there)
                elif matcher.quick_ratio() > best and matcher.ratio() > best:
                    best, alike = matcher.ratio(), (here, there)
        return alike if best >= 0.75 else equal

    def _underlined(self, old, new):
        steps = SequenceMatcher(self.charjunk, old, new).get_opcodes()
        for sign, line, column in ("-", old, 1), ("+", new, 3):
            yield f"{sign} {line}"
            marks = ["^" if step[0] == "replace" else sign if step[0] != "equal" else letter if letter.isspace() else " "
                     for step in steps for letter in line[step[column]:step[column + 1]]]
            if below := "".join(marks).rstrip():
                yield f"? {below}\n"


def ndiff(a, b, linejunk=None, charjunk=IS_CHARACTER_JUNK):
    return Differ(linejunk, charjunk).compare(a, b)


def restore(delta, which):
    if int(which) not in (1, 2):
        raise ValueError(f"unknown delta choice (must be 1 or 2): {which!r}")
    yield from (line[2:] for line in delta if line.startswith(("  ", "- " if int(which) == 1 else "+ ")))
