using Iridium.Node.Terminal;

namespace Iridium.Node.Tests.Terminal;

public sealed class KeyReaderTests
{
    private static readonly ConsoleKeyInfo _escape = new('\e', ConsoleKey.Escape, false, false, false);

    private static ConsoleKeyInfo KeyOf(char character) =>
        character switch
        {
            '\t' => new('\t', ConsoleKey.Tab, false, false, false),
            '\r' => new('\r', ConsoleKey.Enter, false, false, false),
            _ => new(character, ConsoleKey.None, false, false, false),
        };

    private static string Read(KeyReader reader, params IEnumerable<ConsoleKeyInfo> keys) =>
        string.Join(
            ' ',
            keys.SelectMany(reader.Read)
                .Select(stroke => stroke.Key == Key.Character ? stroke.Rune.ToString() : stroke.Key.ToString())
        );

    [Fact]
    public void A_tab_that_is_pasted_completes_nothing()
    {
        var reader = new KeyReader();
        Assert.Equal(
            "a PastedTab b Enter",
            Read(reader, [_escape, .. "[200~a\tb\r".Select(KeyOf), _escape, .. "[201~".Select(KeyOf)])
        );
        Assert.Equal("Tab", Read(reader, KeyOf('\t')));
    }

    [Fact]
    public void A_pasted_blank_line_ends_a_block_unless_an_indented_one_follows() =>
        Assert.Equal(
            "a Enter PastedBlankLine PastedTab b Enter Enter c Enter Enter",
            Read(
                new KeyReader(),
                [_escape, .. "[200~a\r\r\tb\r\rc\r\r".Select(KeyOf), _escape, .. "[201~".Select(KeyOf)]
            )
        );

    [Fact]
    public void The_paste_marker_can_arrive_as_one_key_with_alt()
    {
        var bracket = new ConsoleKeyInfo('[', ConsoleKey.None, shift: false, alt: true, control: false);
        Assert.Equal("PastedTab", Read(new KeyReader(), [bracket, .. "200~\t".Select(KeyOf)]));
    }

    [Fact]
    public void A_partial_paste_marker_is_typed_as_text() =>
        Assert.Equal("Ignored [ 2 x", Read(new KeyReader(), [_escape, .. "[2x".Select(KeyOf)]));

    [Fact]
    public void Surrogate_pairs_are_joined() => Assert.Equal("😀", Read(new KeyReader(), "😀".Select(KeyOf)));
}
