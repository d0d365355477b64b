using System.Diagnostics;
using System.Text.Json;

namespace Iridium.Actors.Tests.HttpRequests;

/// <summary>Compares the HTTP clients with what the real packages have done on CPython, against one server.</summary>
/// <remarks>
/// <c>http_peer.py</c> records that, with the releases that the clients name in <c>__version__</c>. No distribution has
/// all three, and other releases encode JSON and queries differently.
/// </remarks>
public sealed class HttpClientsTests
{
    private const string Python = "/usr/bin/python3";

    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "HttpRequests");

    [PythonTheory, InlineData("requests"), InlineData("httpx"), InlineData("httpx-async"), InlineData("urllib3")]
    public async Task Generated_calls_send_return_and_raise_what_the_real_package_does(string library)
    {
        var recorded = JsonSerializer.Deserialize<Dictionary<string, Dictionary<int, string[]>>>(
            await File.ReadAllTextAsync(Path.Combine(Folder, "http_calls.json"))
        )!;
        var start = new ProcessStartInfo(Python, ["-B", "http_peer.py"])
        {
            WorkingDirectory = Folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        using Process peer = Process.Start(start)!;
        await using StreamWriter keepsServing = peer.StandardInput;
        int port = int.Parse((await peer.StandardOutput.ReadLineAsync().WaitAsync(TestNode.Patience))!);
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await tenant.SetGrantsAsync(new Grants { PrivateHosts = ["127.0.0.1", "localhost"] });
        string source = await File.ReadAllTextAsync(Path.Combine(Folder, "http_calls.py"));
        ProgramHandle calls = await tenant.DeployAsync("calls", source);

        List<string> differences = [];
        foreach ((int seed, string[] real) in recorded[library.Split('-')[0]])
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
    }

    private sealed class PythonTheoryAttribute : TheoryAttribute
    {
        public PythonTheoryAttribute() => Skip = File.Exists(Python) ? null : $"Its server needs {Python}.";
    }
}
