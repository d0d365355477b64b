using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Engines;

public sealed class CodePointsTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(40)]
    [InlineData(700)]
    [InlineData(3000)]
    public void Indexes_and_offsets_agree_with_a_walk_through_the_string(int count)
    {
        var random = new Random(count);
        string[][] alphabets =
        [
            ["\U0001F600"],
            ["a", "\U0001F600"],
            ["a", "a", "a", "\uD83D", "\uDE00", "\U0001F600"],
        ];
        foreach (string text in alphabets.Select(alphabet => string.Concat(random.GetItems(alphabet, count))))
        {
            CodePoints points = Heap.Unlimited().CodePoints;
            int index = 0;
            for (int offset = 0; ; offset += CodePoints.IsPair(text, offset) ? 2 : 1, index++)
            {
                Assert.Equal((offset, index), (points.OffsetOf(text, index), points.IndexOf(text, offset)));
                if (offset == text.Length)
                    break;
            }
            Assert.Equal(index, points.Length(text));
        }
    }
}
