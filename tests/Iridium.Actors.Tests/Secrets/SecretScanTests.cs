using System.Net;
using System.Text;
using System.Text.Json;
using Iridium.Actors.Features.Secrets;

namespace Iridium.Actors.Tests.Secrets;

public sealed class SecretScanTests
{
    private const string Key = "example_9f/2x+7m\"b4&1Zc>e?Q<2w~T";

    private readonly SecretScan _scan = new([.. SecretScan.BlocksOf(Key)]);

    [Fact]
    public void Every_fragment_of_15_characters_is_found_in_every_encoding()
    {
        Func<string, string>[] encodings =
        [
            text => text,
            text => text.ToUpperInvariant(),
            Uri.EscapeDataString,
            text => WebUtility.HtmlEncode(text),
            text => JsonSerializer.Serialize(text),
            text => JsonSerializer.Serialize(Uri.EscapeDataString(Uri.EscapeDataString(text))),
            text => Encoding.Latin1.GetString(Encoding.BigEndianUnicode.GetBytes(text)),
            text => Convert.ToHexString(Encoding.ASCII.GetBytes(text)),
            text => Convert.ToBase64String(Encoding.ASCII.GetBytes(text)),
            text => System.Buffers.Text.Base64Url.EncodeToString(Encoding.ASCII.GetBytes(text)),
        ];
        for (int start = 0; start + 15 <= Key.Length; start++)
        for (int padding = 0; padding < 4; padding++)
        {
            string fragment = Key.Substring(start, 15);
            string before = new('a', padding);
            Assert.All(encodings, encode =>
                Assert.True(_scan.Finds($"{before}: {encode(fragment)}."), encode(fragment))
            );
        }
    }

    [Fact]
    public void A_masked_key_passes() => Assert.False(_scan.Finds($"Invalid key: {Key[..8]}********{Key[^4..]}"));

    [Fact]
    public void A_known_part_of_the_value_does_not_confirm_a_guess_of_the_next_character() =>
        Assert.False(_scan.Finds(Key[9..17]) || _scan.Finds(Key[9..23]));

    /// <summary>A host that echoes its input tests a million guesses at once. Eight digits have only 32 bits.</summary>
    [Theory]
    [InlineData("9f2c7be041d85a36c0e19b47f6a3d258")]
    [InlineData("key-9f2c7be041d85a36c0e19b47f6a3d258")]
    [InlineData("9f2c7be0-41d8-4a36-80e1-9b47f6a3d258")]
    public void A_hexadecimal_key_confirms_no_guess_of_fewer_than_16_characters(string key)
    {
        var scan = new SecretScan([.. SecretScan.BlocksOf(key)]);

        Assert.All(Enumerable.Range(0, key.Length - 14), at => Assert.False(scan.Finds(key.Substring(at, 15))));
        Assert.All(Enumerable.Range(0, key.Length - 30), at => Assert.True(scan.Finds(key.Substring(at, 31))));
    }

    [Theory]
    [InlineData("&#x0;")]
    [InlineData("&&&&&&&&;")]
    [InlineData("%2525\\\\\0")]
    [InlineData("example_9f")]
    public void Allocations_are_linear_in_the_response(string unit)
    {
        string text = string.Concat(Enumerable.Repeat(unit, 200_000 / unit.Length));
        long before = GC.GetAllocatedBytesForCurrentThread();

        Assert.False(_scan.Finds(text));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 20 * text.Length);
    }
}
