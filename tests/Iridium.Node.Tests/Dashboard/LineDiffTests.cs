using Iridium.Dashboard.Pages;

namespace Iridium.Node.Tests.Dashboard;

public sealed class LineDiffTests
{
    [Fact]
    public void A_difference_has_both_texts_and_the_fewest_changes()
    {
        for (int seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            string[] before = random.GetItems(["a", "b", "c", "ab"], random.Next(1, 9));
            string[] after = random.GetItems(["a", "b", "c", "ab"], random.Next(1, 9));

            var lines = LineDiff.Of(new(string.Join("\r\n", before)), new(string.Join('\n', after))).ToList();

            Assert.Equal(before, lines.Where(line => line.Change <= 0).Select(line => line.Text.ToString()));
            Assert.Equal(
                after.Select((text, index) => (index + 1, text)),
                lines.Where(line => line.Change >= 0).Select(line => (line.Number, line.Text.ToString()))
            );
            Assert.Equal((seed, Common(before, after)), (seed, lines.Count(line => line.Change == 0)));
        }
    }

    [Fact]
    public void Beyond_its_budget_all_lines_between_the_first_and_the_last_change_are_changed()
    {
        string Text(char mark) => $"first\n{string.Concat(Enumerable.Repeat($"{mark}\nsame\n", 2000))}last";

        IEnumerable<int> changes = LineDiff.Of(new(Text('a')), new(Text('b'))).Select(line => line.Change);

        Assert.Equal([0, .. Enumerable.Repeat(-1, 3999), .. Enumerable.Repeat(1, 3999), 0, 0], changes);
    }

    private static int Common(ReadOnlySpan<string> left, ReadOnlySpan<string> right) =>
        left.IsEmpty || right.IsEmpty ? 0
        : left[0] == right[0] ? 1 + Common(left[1..], right[1..])
        : Math.Max(Common(left[1..], right), Common(left, right[1..]));
}
