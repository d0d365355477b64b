using Iridium.Node.Text;

namespace Iridium.Node.Tests.Text;

public sealed class TextTableTests
{
    [Fact]
    public void One_long_cell_does_not_pad_every_row_to_its_length()
    {
        var table = new TextTable("SYMBOL", "KIND");
        string name = new('x', 4000);
        table.Add(new(TextStyle.Plain, name), new(TextStyle.Plain, "label"));
        table.Add(new(TextStyle.Plain, "a"), new(TextStyle.Plain, "data"));

        string[] lines = [.. table.ToLines().Select(line => line.Text)];

        Assert.Equal([$"{name}  label", $"{"a", -120}  data"], lines[1..]);
    }
}
