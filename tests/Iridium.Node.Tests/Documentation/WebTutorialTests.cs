using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Iridium.Node.Tests.Client;

namespace Iridium.Node.Tests.Documentation;

/// <summary>
/// Follows the second tutorial in one bash, with the real tool, curl and OpenSSL. Only its ports are replaced.
/// </summary>
public sealed class WebTutorialTests : IDisposable
{
    private const string End = "end of the command";

    private readonly TemporaryFolder _folder = new();
    private readonly string _shopPort;
    private readonly string _warehousePort;
    private readonly Process _shell;

    public WebTutorialTests()
    {
        using (
            TcpListener shop = new(IPAddress.Loopback, 0),
                warehouse = new(IPAddress.Loopback, 0)
        )
            (_shopPort, _warehousePort) = (PortOf(shop), PortOf(warehouse));
        var start = new ProcessStartInfo("bash")
        {
            WorkingDirectory = _folder.Path,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment =
            {
                ["PATH"] = $"{AppContext.BaseDirectory}:{Environment.GetEnvironmentVariable("PATH")}",
                ["no_proxy"] = "localhost,127.0.0.1",
                ["IRIDIUM_HTTP_PORT"] = _shopPort,
                ["IRIDIUM_SERVER"] = $"127.0.0.1:{_shopPort}",
                ["IRIDIUM_SERVER_BIND_PORT"] = "0",
            },
        };
        _shell = Process.Start(start)!;
    }

    public void Dispose()
    {
        _shell.Kill(entireProcessTree: true);
        _shell.Dispose();
        _folder.Dispose();
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task An_order_goes_from_a_webhook_to_its_approval_through_a_crash()
    {
        string shown = "";
        await RunAsync("""trap 'echo "failed: $BASH_COMMAND"' ERR""");
        foreach (CodeBlock block in new Page("docs/get-started/tutorial-web.md").Blocks)
        {
            string text = Regex.Replace(block.Text, "9110|9443", port =>
                port.Value == "9110" ? _shopPort : _warehousePort
            );
            if (block.File.Length > 0)
                _folder.File(block.File, text);
            if (block.Language == "sh" && await RunAsync(text) is var printed)
                Assert.False(printed.Contains("failed: "), printed);
            if (block.Language != "console")
                continue;
            foreach (Match step in Regex.Matches(text, @"^\$ (.*)\n((?:(?!\$ ).*\n)*)", RegexOptions.Multiline))
            {
                (string command, string expected) = (step.Groups[1].Value, step.Groups[2].Value.TrimEnd());
                // The order runs after the reply to its delivery, so a command that only reads may have to be repeated.
                bool mayRepeat = Regex.IsMatch(command, "^iridium query |/api/query/");
                var clock = Stopwatch.StartNew();
                do shown = await RunAsync(command);
                while (shown != expected && mayRepeat && clock.Elapsed < Daemon.Patience);
                Assert.True(shown == expected, $"$ {command}\n{shown}");
            }
        }
        Assert.Contains("approved", shown);
    }

    private static string PortOf(TcpListener listener)
    {
        listener.Start();
        return $"{((IPEndPoint)listener.LocalEndpoint).Port}";
    }

    private async Task<string> RunAsync(string commands)
    {
        await _shell.StandardInput.WriteLineAsync($"{{\n{commands}\n}} </dev/null 2>&1; echo; echo '{End}'");
        var output = new StringBuilder();
        while (await _shell.StandardOutput.ReadLineAsync().WaitAsync(Daemon.Patience * 2) is { } line and not End)
            output.AppendLine(line);
        return $"{output}".TrimEnd();
    }
}
