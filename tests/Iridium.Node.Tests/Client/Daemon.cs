using System.Diagnostics;
using System.Text.Json;
using Iridium.Node.Commands;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Client;

public sealed record Outcome(ExitCode Code, string Output, string Errors)
{
    /// <summary>Asserts success, and returns the output without its last line break.</summary>
    public string Succeeded()
    {
        Assert.True(Code == ExitCode.Ok, $"{Code}: {Errors}");
        return Output.TrimEnd('\n');
    }

    /// <summary>Asserts a failure that printed nothing to standard output, and returns the errors.</summary>
    public string Failed(ExitCode code = ExitCode.Stopped)
    {
        Assert.Equal((code, ""), (Code, Output));
        return Errors;
    }
}

/// <summary>
/// The <c>iridium</c> tool as a daemon in a child process. Client commands run in this process. It is also a class
/// fixture.
/// </summary>
public class Daemon : IAsyncLifetime
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private Process? _process;

    internal TemporaryFolder Folder { get; } = new();

    public string Alias { get; init; } = "node1";

    public string[] Arguments { get; set; } = ["--start-cluster"];

    public string Config { get; set; } = "iridium.modules.kv = on";

    /// <summary>The environment of the daemon and of the client commands.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    /// <summary>The HTTP address that the daemon printed.</summary>
    public string Address { get; private set; } = "";

    public async Task InitializeAsync()
    {
        string config = Folder.File("node.conf", Config);
        _process = Start([
            "--daemon-mode",
            $"--node-alias={Alias}",
            "--server-bind-port=0",
            "--http-port=0",
            "--output=json",
            $"--config={config}",
            .. Arguments,
        ]);
        Task<string> errors = _process.StandardError.ReadToEndAsync();
        string? line;
        do line = await _process.StandardOutput.ReadLineAsync().WaitAsync(Patience)
            ?? throw new InvalidOperationException(await errors);
        while (!line.StartsWith('{'));
        Variables["IRIDIUM_SERVER"] = Address = JsonElement.Parse(line).GetProperty("http").ToString();
    }

    /// <summary>Stops the daemon gracefully.</summary>
    public async Task StopAsync()
    {
        if (_process is null)
            return;
        _process.StandardInput.Close();
        await _process.WaitForExitAsync().WaitAsync(Patience);
    }

    /// <summary>Ends the daemon as <c>kill -9</c> does. It can be started again on the same data.</summary>
    public void Kill()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        _process = null;
    }

    public Task DisposeAsync()
    {
        Kill();
        Folder.Dispose();
        return Task.CompletedTask;
    }

    /// <summary>Runs the tool in a process of its own, with this daemon's data directory.</summary>
    public async Task<Outcome> RunProcessAsync(params string[] words)
    {
        using Process process = Start(words);
        Task<string> output = process.StandardOutput.ReadToEndAsync(),
            errors = process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync().WaitAsync(Patience);
        return new Outcome((ExitCode)process.ExitCode, await output, await errors);
    }

    public async Task<Outcome> RunAsync(params string[] words)
    {
        using StringWriter output = new() { NewLine = "\n" },
            errors = new();

        try
        {
            ExitCode code = await new IridiumCommand(Variables.GetValueOrDefault)
                .RunAsync(words, output, errors)
                .WaitAsync(Patience);
            return new Outcome(code, $"{output}", $"{errors}");
        }
        catch (UserErrorException error)
        {
            return new Outcome(error.Code, $"{output}", $"{errors}{error.Errors[0].ToText()}");
        }
    }

    /// <summary>Starts the tool in a process of its own, which the caller must end.</summary>
    public Process Start(string[] words)
    {
        var start = new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "iridium"), words)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["IRIDIUM_DATA_ROOT_DIR"] = Folder.Path, ["IRIDIUM_ENDS_WITH_INPUT"] = "1" },
        };
        foreach ((string name, string value) in Variables)
            start.Environment[name] = value;
        return Process.Start(start)!;
    }
}
