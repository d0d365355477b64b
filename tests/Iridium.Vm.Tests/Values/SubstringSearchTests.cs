using Iridium.Vm.Values;

namespace Iridium.Vm.Tests.Values;

public class SubstringSearchTests
{
    [Fact]
    public void It_finds_what_a_plain_search_finds()
    {
        var random = new Random(7);
        for (int round = 0; round < 2000; round++)
        {
            string whole = Make(random, random.Next(400));
            int start = random.Next(whole.Length + 1);
            string part =
                round % 3 == 0
                    ? Make(random, random.Next(200))
                    : whole.Substring(start, random.Next(whole.Length - start + 1));
            Assert.Equal(
                whole.IndexOf(part, StringComparison.Ordinal),
                SubstringSearch.IndexOf<char>(Meter.Unlimited(), whole, part)
            );
            Assert.Equal(
                whole.LastIndexOf(part, StringComparison.Ordinal),
                SubstringSearch.LastIndexOf<char>(Meter.Unlimited(), whole, part)
            );
        }
    }

    /// <summary>Every position matches a long prefix, so a quadratic search would take hours.</summary>
    [Fact]
    public void A_substring_that_almost_matches_everywhere_takes_no_longer()
    {
        string whole = new('a', 4_000_000);
        string middle = new string('a', 1_000_000) + "b" + new string('a', 1_000_000);
        Assert.Equal(-1, SubstringSearch.IndexOf<char>(Meter.Unlimited(), whole, middle));
        Assert.Equal(-1, SubstringSearch.LastIndexOf<char>(Meter.Unlimited(), whole, middle));
        Assert.Equal(0, SubstringSearch.Count<char>(Meter.Unlimited(), whole, middle));
        Assert.Equal(1, SubstringSearch.Count<char>(Meter.Unlimited(), whole + middle, middle));
    }

    /// <summary>A small alphabet causes many partial matches.</summary>
    private static string Make(Random random, int length) => string.Create(length, random, static (text, random) =>
        {
            int period = random.Next(1, 30);
            for (int index = 0; index < text.Length; index++)
                text[index] = index % period == 0 && random.Next(8) == 0 ? 'b' : 'a';
        });
}
