using System.IO.Compression;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>Small documents that expand to far more than a program may hold.</summary>
public sealed class ExpandingDataTests
{
    private const string Source = """
        import gzip, io, zlib
        import xml.etree.ElementTree as ET

        def parse(text):
            try: return len(ET.tostring(ET.fromstring(text)))
            except ET.ParseError as error: return -error.code

        def unpack(data): return len(gzip.decompress(data))
        def inflate(data): return len(zlib.decompress(data, 31))
        def skim(data): return gzip.GzipFile(fileobj=io.BytesIO(data)).seek(0, io.SEEK_END)
        def start(data): return len(gzip.GzipFile(fileobj=io.BytesIO(data)).read(1000))
        """;

    private const int AmplificationError = 43;

    private static readonly Limits Small = new() { Memory = 4 << 20, Fuel = 3_000_000 };

    /// <summary>32 MiB of zeros.</summary>
    private static readonly byte[] Bomb = Pack(32 << 20);

    [Theory]
    [InlineData("<a>&e9;</a>")]
    [InlineData("<a b='&e9;'/>")]
    public void A_billion_laughs_are_rejected_before_they_are_expanded(string root) =>
        Assert.Equal(-AmplificationError, Start(Small).Call<int>("parse", Laughs(root)));

    [Fact]
    public void Entities_below_the_amplification_limit_cost_fuel()
    {
        PythonProgram program = Start(Small);
        Assert.Equal(307, program.Call<int>("parse", Laughs("<a>&e2;</a>")));
        Assert.Contains(
            "Fuel",
            Assert.Throws<LimitException>(() => program.Call<int>("parse", Laughs("<a>&e6;</a>"))).Message
        );
    }

    [Theory]
    [InlineData("unpack")]
    [InlineData("inflate")]
    public void A_gzip_bomb_reaches_the_memory_limit(string function)
    {
        PythonProgram program = Start(Small with { Fuel = long.MaxValue });
        Assert.Contains("Memory", Assert.Throws<LimitException>(() => program.Call<int>(function, Bomb)).Message);
        Assert.Equal(200_000, program.Call<int>(function, Pack(200_000)));
    }

    [Fact]
    public void Decompressing_costs_fuel_even_if_the_result_is_dropped() =>
        Assert.Contains("Fuel", Assert.Throws<LimitException>(() => Start(Small).Call<int>("skim", Bomb)).Message);

    [Fact]
    public void The_start_of_a_bomb_can_be_read() => Assert.Equal(1000, Start(Small).Call<int>("start", Bomb));

    private static PythonProgram Start(Limits limits) => PythonScript.Compile(Source).Start(limits);

    private static string Laughs(string root) =>
        "<!DOCTYPE a [<!ENTITY e0 'lol'>"
        + string.Concat(
            Enumerable
                .Range(1, 9)
                .Select(level => $"<!ENTITY e{level} '{string.Concat(Enumerable.Repeat($"&e{level - 1};", 10))}'>")
        )
        + $"]>{root}";

    private static byte[] Pack(int zeros)
    {
        using var packed = new MemoryStream();
        using (var writer = new GZipStream(packed, CompressionLevel.Optimal))
            writer.Write(new byte[zeros]);
        return packed.ToArray();
    }
}
