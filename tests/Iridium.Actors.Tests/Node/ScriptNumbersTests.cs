using Iridium.Actors.Engine.Node;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Node;

public sealed class ScriptNumbersTests : IDisposable
{
    private const long Day = TimeSpan.MillisecondsPerDay;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("iridium-numbers-");
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2025, 1, 2, 0, 0, 0, TimeSpan.Zero));

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Numbers_start_at_one_and_are_not_repeated_by_a_later_process()
    {
        List<long> given = [];
        foreach (int count in new[] { 1, 100, 101, 1 })
        {
            ScriptNumbers numbers = In(_folder.FullName);
            given.AddRange(Enumerable.Range(0, count).Select(_ => numbers.Next()));
        }

        Assert.Equal([1, .. Enumerable.Range(101, 201).Select(number => (long)number), 401], given);
        Assert.Equal(1, In(_folder.FullName, "other").Next());
    }

    [Fact]
    public void Without_a_writable_folder_numbers_start_at_the_time()
    {
        string file = Path.Combine(_folder.FullName, "file");
        File.WriteAllText(file, "");

        Assert.Equal((Day, Day), (In(null).Next(), In(file).Next()));
    }

    [Fact]
    public void A_corrupt_file_does_not_start_the_numbers_again()
    {
        File.WriteAllText(Path.Combine(_folder.FullName, "node1.programs"), "corrupt");

        Assert.Equal((Day, Day + 100), (In(_folder.FullName).Next(), In(_folder.FullName).Next()));
    }

    private ScriptNumbers In(string? folder, string alias = "node1") => new(folder, alias, _clock);
}
