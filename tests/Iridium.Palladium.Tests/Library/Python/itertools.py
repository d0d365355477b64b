# Iterators made of others, taken only as far as asked; all ways to choose and to arrange.
from itertools import (
    accumulate, batched, chain, combinations, combinations_with_replacement, compress, count, cycle, dropwhile, filterfalse,
    groupby, islice, pairwise, permutations, product, repeat, starmap, takewhile, tee, zip_longest)

print(list(islice(count(10, -3), 4)), list(islice(cycle("ab"), 5)), list(repeat("x", 2)), count(5), repeat(1, 2))
print(list(chain("ab", [1], {})), list(chain.from_iterable([[1, 2], (3,)])), list(compress("abcd", [1, 0, True, 0])))
print(list(accumulate([1, 2, 3])), list(accumulate([3, 1, 4], max)), list(accumulate([1, 2], initial=10)))
print(list(pairwise("abc")), list(batched("abcde", 2)), list(zip_longest("abc", [1], fillvalue="-")), list(starmap(pow, [(2, 3)])))
print(list(takewhile(str.isalpha, "ab1c")), list(dropwhile(str.isalpha, "ab1c")), list(filterfalse(str.isdigit, "a1b")))
print([(key, "".join(group)) for key, group in groupby("aabbbca")], [key for key, _ in groupby([1, 3, 2], lambda n: n % 2)])
groups = [group for _, group in groupby("aab")]
print([list(group) for group in groups])
left, right = tee(iter([1, 2, 3]))
print(next(left), next(left), list(right), list(left))
print(list(product("ab", [0, 1])), list(product([0, 1], repeat=2)), list(product()), list(product("ab", [])))
print(list(permutations("abc", 2)), list(permutations([1, 2])), list(permutations("ab", 3)), len(list(permutations(range(5)))))
print(list(combinations("abcd", 3)), list(combinations_with_replacement("ab", 2)), list(combinations("ab", 0)))
numbers = iter(range(10))
print(list(islice(numbers, 2)), next(numbers), list(islice(numbers, 1, 5, 2)), list(numbers))


def noisy():
    for number in range(3):
        print("made", number)
        yield number


print(next(chain(noisy(), noisy())), next(zip_longest(noisy(), "a")))
for wrong in (lambda: islice("a", -1), lambda: batched("ab", 0), lambda: combinations("ab", -1), lambda: next(chain(5)),
              lambda: product("a", repeat=-1), lambda: list(batched("abc", 2, strict=True)), lambda: cycle(5)):
    try:
        wrong()
    except (ValueError, TypeError) as error:
        print(type(error).__name__, error)
