using System.Text;
using Iridium.Vm.Values;

namespace Iridium.Vm.Tests.Values;

public class CodePointsTests
{
    [Theory]
    [InlineData("")]
    [InlineData("plain")]
    [InlineData("a😀b😀😀c")]
    [InlineData("lone \uD83D and \uDE00 halves")]
    public void Short_strings_are_counted_by_code_points(string text) => Judge(text);

    [Fact]
    public void Long_strings_are_counted_by_code_points_wherever_a_surrogate_pair_is()
    {
        for (int before = 250; before < 260; before++)
        {
            var text = new StringBuilder(new string('x', before));
            for (int count = 0; count < 300; count++)
                text.Append(count % 3 == 0 ? "é" : "😀");
            Judge(text.ToString());
        }
    }

    private static void Judge(string text)
    {
        CodePoints points = Heap.Unlimited().CodePoints;
        int index = 0;
        int offset = 0;
        while (offset < text.Length)
        {
            Assert.Equal(offset, points.OffsetOf(text, index));
            Assert.Equal(index, points.IndexOf(text, offset));
            offset += CodePoints.At(text, offset).Length;
            index++;
        }
        Assert.Equal(index, points.Length(text));
        Assert.Equal(text.Length, points.OffsetOf(text, index));
        Assert.Equal(index, points.IndexOf(text, text.Length));
    }
}
