# Places in sorted lists, from the left and from the right, with keys and bounds.
import bisect

marks = [10, 20, 20, 30]
for mark in (5, 10, 20, 25, 30, 99):
    print(mark, bisect.bisect_left(marks, mark), bisect.bisect(marks, mark), bisect.bisect_right(marks, mark, 1, 3))
bisect.insort(marks, 20.0)
bisect.insort_left(marks, 15)
print(marks)
people = [("ann", 20), ("bob", 30), ("cy", 40)]
print(bisect.bisect(people, 30, key=lambda person: person[1]))
bisect.insort(people, ("di", 35), key=lambda person: person[1])
print(people)


class Version:
    def __init__(self, *parts):
        self.parts = parts

    def __lt__(self, other):
        return self.parts < other.parts


print(bisect.bisect([Version(1), Version(1, 5), Version(2)], Version(1, 7)))
for wrong in (lambda: bisect.bisect([1], 1, -1), lambda: bisect.bisect([1, 2], "a"), lambda: bisect.bisect_left(5, 1)):
    try:
        wrong()
    except (ValueError, TypeError) as error:
        print(type(error).__name__, error)
