using Akka.Actor;
using Akka.Cluster;
using Iridium.Actors.Engine.Membership;

namespace Iridium.Actors.Tests.Membership;

[Trait("Category", "Core")]
public sealed class AliasConflictTests
{
    [Theory]
    [InlineData("node1", true)]
    [InlineData("a", true)]
    [InlineData("A.b_c-9", true)]
    [InlineData("", false)]
    [InlineData("with space", false)]
    [InlineData("ünï", false)]
    [InlineData("a/b", false)]
    [InlineData("\u001b[31m", false)]
    public void An_alias_is_letters_digits_and_three_punctuation_marks(string alias, bool valid)
    {
        Assert.Equal(valid, NodeAlias.IsValid(alias));
        Assert.Equal(valid ? alias : null, NodeAlias.FromRoles(["other", "alias-" + alias]));
        if (!valid)
            Assert.Throws<ArgumentException>(() => NodeAlias.ToRole(alias));
    }

    [Fact]
    public void An_alias_has_at_most_64_characters()
    {
        Assert.True(NodeAlias.IsValid(new string('x', 64)));
        Assert.False(NodeAlias.IsValid(new string('x', 65)));
    }

    [Fact]
    public void A_joining_node_yields_to_a_member_that_is_up() =>
        Assert.Equal("a", Verdict(Up("a", 0), Joining("b") with { IsSelf = true }));

    [Fact]
    public void The_member_that_is_up_stays() => Assert.Null(Verdict(Up("a", 0) with { IsSelf = true }, Joining("b")));

    [Fact]
    public void Of_two_that_are_up_the_older_stays()
    {
        Assert.Equal("a", Verdict(Up("a", 0), Up("b", 1) with { IsSelf = true }));
        Assert.Null(Verdict(Up("a", 0) with { IsSelf = true }, Up("b", 1)));
    }

    [Fact]
    public void Two_joiners_wait_until_one_is_up() =>
        Assert.Null(Verdict(Joining("a"), Joining("b") with { IsSelf = true }));

    [Fact]
    public void An_unreachable_member_holds_no_alias() =>
        Assert.Null(Verdict(Up("a", 0) with { IsReachable = false }, Joining("b") with { IsSelf = true }));

    [Fact]
    public void Other_aliases_and_nodes_without_one_do_not_conflict() =>
        Assert.Null(
            Verdict(
                Up("a", 0) with
                {
                    Alias = null,
                },
                Up("c", 1) with
                {
                    Alias = "node2",
                },
                Joining("b") with
                {
                    IsSelf = true,
                }
            )
        );

    [Fact]
    public void A_node_that_does_not_see_itself_yet_is_joining() => Assert.Equal("a", Verdict(Up("a", 0)));

    /// <summary>
    /// Whichever members a node knows, and whichever it sees as Up, the oldest never yields. With a complete view, only
    /// the oldest stays.
    /// </summary>
    [Fact]
    public void Of_any_number_that_join_at_once_exactly_one_stays()
    {
        // In a view, any subset of the nodes can be known, and they become Up in order of age.
        string[] names = ["a", "b", "c"];
        for (int start = 0; start < 6; start++)
        {
            string[] byAge = Permutation(names, start);
            foreach (string self in names)
            {
                for (int upCount = 0; upCount <= 3; upCount++)
                {
                    for (int known = 0; known < 8; known++)
                    {
                        string? verdict = Judge(byAge, self, upCount, known);
                        bool isOldest = byAge[0] == self;
                        Assert.False(isOldest && verdict is not null, "The oldest must never yield.");
                        if (known == 7 && upCount == 3)
                            Assert.Equal(isOldest, verdict is null);
                    }
                }
            }
        }
    }

    private static string? Judge(string[] byAge, string self, int upCount, int known) =>
        Verdict([
            .. byAge
                .Where((name, index) => name == self || (known & (1 << index)) != 0)
                .Select(name => (name, age: Array.IndexOf(byAge, name)))
                .Select(one => one.age < upCount ? Up(one.name, one.age) : Joining(one.name))
                .Select(holder => holder with { IsSelf = holder.Address.Host == self }),
        ]);

    private static string[] Permutation(string[] names, int start)
    {
        var left = names.ToList();
        var result = new List<string>();
        foreach (int choice in new[] { start / 2, start % 2, 0 })
        {
            result.Add(left[choice]);
            left.RemoveAt(choice);
        }
        return [.. result];
    }

    private static string? Verdict(params KnownMember[] members) =>
        AliasConflict.LosesTo("node1", members)?.Address.Host;

    private static KnownMember Up(string host, int age) =>
        new("node1", new Address("akka.tcp", "iridium", host, 1), MemberStatus.Up, true, false, age);

    private static KnownMember Joining(string host) => Up(host, int.MaxValue) with { Status = MemberStatus.Joining };
}
