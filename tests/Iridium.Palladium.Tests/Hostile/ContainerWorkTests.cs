using static Iridium.Palladium.Tests.Hostile.Scripts;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>Operations on containers and iterators cost neither less nor much more fuel than they take time.</summary>
public sealed class ContainerWorkTests
{
    [Theory]
    [InlineData("e = iter(())\nfor i in range(400): e = enumerate(e)", "next(e, 0)", 350)]
    [InlineData("e = iter(())\nfor i in range(400): e = zip(e, e)", "next(e, 0)", 350)]
    [InlineData("e = iter(())\nfor i in range(14): e = zip(e, e, strict=True)", "next(e, 0)", 10_000)]
    public void Nested_iterators_cost_fuel_at_their_end(string before, string work, int least) =>
        Assert.InRange(FuelOf($"{before}\n{work}") - FuelOf(before), least, long.MaxValue);

    [Theory]
    [InlineData("assert len(set().union(*[{i} for i in range(3000)])) == 3000")]
    [InlineData("assert frozenset(range(3000)).difference(*[iter([i]) for i in range(1, 3000)]) == {0}")]
    [InlineData(
        "from collections import deque\nd = deque()\nfor i in range(6000): d.insert(1, i)\n"
            + "assert list(d) == [0, *range(5999, 0, -1)]"
    )]
    [InlineData("from itertools import permutations\nassert len(list(permutations(range(20000), 1))) == 20000")]
    public void Linear_work_costs_linear_fuel(string source) => Assert.InRange(FuelOf(source), 0, 500_000);

    [Fact]
    public void Permutations_come_in_lexicographic_order() =>
        FuelOf(
            """
            from itertools import permutations, product
            for n in range(6):
                for r in range(6): assert list(permutations(range(n), r)) == [p for p in product(range(n), repeat=r) if len(set(p)) == r]
            """
        );

    [Fact]
    public void A_view_of_values_is_not_searched_as_one_of_pairs() =>
        FuelOf(
            """
            d = {1: 2}
            contains = type(d.keys()).__contains__
            assert contains(d.keys(), 1)
            try: contains(d.values(), 1)
            except TypeError as error: assert "'dict_values'" in str(error)
            else: raise AssertionError("the values were searched")
            """
        );
}
