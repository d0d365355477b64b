using System.Diagnostics;
using System.Text.Json;

namespace Iridium.Actors.Tests.HttpRequests;

/// <summary>Compares <c>requests</c> and <c>httpx</c> with the real packages on CPython, against one server.</summary>
/// <remarks><c>IRIDIUM_HTTP_SESSIONS</c> sets the number of generated sessions, which have 25 calls each.</remarks>
public sealed class HttpClientsTests
{
    private const string Packages = "/usr/lib/python3/dist-packages";

    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "HttpRequests");

    [DebianTheory, InlineData("requests"), InlineData("httpx"), InlineData("httpx-async")]
    public async Task Generated_calls_send_return_and_raise_what_the_real_package_does(string library)
    {
        int sessions = int.Parse(Environment.GetEnvironmentVariable("IRIDIUM_HTTP_SESSIONS") ?? "4");
        int[] seeds = [.. Enumerable.Range(1000 * library.Length, sessions)];
        var start = new ProcessStartInfo(
            "/usr/bin/python3",
            ["-B", "http_peer.py", library, .. seeds.Select(seed => $"{seed}")]
        )
        {
            WorkingDirectory = Folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        // The real packages would use the proxies that the environment names.
        start.Environment.Clear();
        using Process peer = Process.Start(start)!;
        await using StreamWriter keepsServing = peer.StandardInput;
        int port = int.Parse(await ReadLineAsync());
        string[][] expected = JsonSerializer.Deserialize<string[][]>(await ReadLineAsync())!;
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await tenant.SetGrantsAsync(new Grants { PrivateHosts = ["127.0.0.1", "localhost"] });
        string source = await File.ReadAllTextAsync(Path.Combine(Folder, "http_calls.py"));
        ProgramHandle calls = await tenant.DeployAsync("calls", source);

        List<string> differences = [];
        foreach ((int seed, string[] real) in seeds.Zip(expected))
        {
            string[] own = await calls.Call<string[]>("run", port, library, seed);
            Assert.Equal(real.Length, own.Length);
            differences.AddRange(
                real.Zip(own)
                    .Where(pair => pair.First != pair.Second)
                    .Select(pair => $"real {pair.First}\nours {pair.Second}")
            );
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));

        async Task<string> ReadLineAsync() =>
            await peer.StandardOutput.ReadLineAsync().WaitAsync(TestNode.Patience)
            ?? throw new InvalidOperationException("http_peer.py has failed. Run it to see its traceback.");
    }

    /// <summary>Later releases of the packages encode JSON and queries differently, so they are no reference.</summary>
    private sealed class DebianTheoryAttribute : TheoryAttribute
    {
        public DebianTheoryAttribute()
        {
            if (!Has("requests-2.28.*") || !Has("httpx-0.23.*"))
                Skip = "It needs python3-requests and python3-httpx of Debian 12, which .ci/run installs there.";
        }

        private static bool Has(string release) =>
            Directory.Exists(Packages) && Directory.EnumerateFileSystemEntries(Packages, release).Any();
    }
}
