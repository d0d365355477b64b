using System.Diagnostics;
using Iridium.Node.Client;
using Iridium.Node.Commands;

namespace Iridium.Node.Tests.Commands;

[Trait("Category", "Core")]
public sealed class CompletionTests
{
    [Fact]
    public void Every_client_command_completes_with_its_options()
    {
        var tool = new IridiumCommand(_ => null);
        string[] Complete(string line) =>
            [.. tool.Root.Parse($"{tool.Root.Name} {line}").GetCompletions().Select(item => item.Label)];
        IEnumerable<string> LinesOf(System.CommandLine.Command command) =>
            command.Subcommands.SelectMany(LinesOf).Select(sub => $"{command.Name} {sub}").DefaultIfEmpty(command.Name);

        foreach (System.CommandLine.Command command in ClientCommand.CreateAll())
        {
            // "run" is a command of its own.
            Assert.Contains(command.Name, Complete(command.Name is "runs" ? "ru" : command.Name[..^1]));
            foreach (string line in LinesOf(command))
                Assert.Superset(
                    new HashSet<string> { "--server", "--tenant", "--output" },
                    Complete($"{line} --").ToHashSet()
                );
        }
        Assert.Equal(["json", "text"], Complete("ps --output "));
        Assert.Equal(["leader", "leave"], Complete("pbm localhost:9110 cluster lea"));
        Assert.Empty(Complete("deploy /h"));
    }

    [Fact]
    public async Task The_script_for_bash_asks_the_tool()
    {
        if (OperatingSystem.IsWindows())
            return;
        const string Script = """
            source <(iridium completion bash)
            COMP_LINE='iridium token cr' COMP_POINT=16 COMP_WORDS=(iridium token cr) COMP_CWORD=2
            _iridium
            echo -n "${COMPREPLY[*]}"
            """;
        using Process bash = Process.Start(
            new ProcessStartInfo("bash", ["-c", Script])
            {
                RedirectStandardOutput = true,
                Environment = { ["PATH"] = $"{AppContext.BaseDirectory}:{Environment.GetEnvironmentVariable("PATH")}" },
            }
        )!;

        Assert.Equal("create", await bash.StandardOutput.ReadToEndAsync());
    }
}
