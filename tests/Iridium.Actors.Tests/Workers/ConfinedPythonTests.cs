namespace Iridium.Actors.Tests.Workers;

/// <summary>
/// Runs the programs of Palladium's tests under the system call filter. They use every module of the library, so they
/// show that a worker has loaded all that it needs before it is confined.
/// </summary>
public sealed class ConfinedPythonTests
{
    [Fact]
    [Trait("Category", "Long")]
    public async Task Every_program_of_the_Python_suites_prints_the_same_in_a_worker()
    {
        await using TestNode node = await WorkerNode.StartAsync(options => options.Isolation.Default = "dedicated");
        string[] files = Directory.GetFiles(
            Path.Combine(AppContext.BaseDirectory, "PythonSuites"),
            "*.out",
            SearchOption.AllDirectories
        );
        List<string> different = [];

        foreach (string file in files)
        {
            var source = new ProgramSource(await File.ReadAllTextAsync(Path.ChangeExtension(file, ".py")), "script.py");
            ProgramHandle script = await node.Client.SpawnAsync(source, new SpawnOptions { IsInputClosed = true });
            using var patience = new CancellationTokenSource(TestNode.Patience);
            List<OutputChunk> output = await script.ReadOutputAsync(0, follow: true).ToListAsync(patience.Token);
            string printed = string.Concat(output.Where(chunk => !chunk.IsError).Select(chunk => chunk.Text));
            string expected = await File.ReadAllTextAsync(file);
            if (printed != expected)
            {
                string unexpected = string.Join('\n', printed.Split('\n').Except(expected.Split('\n')));
                string errors = string.Concat(output.Where(chunk => chunk.IsError).Select(chunk => chunk.Text));
                different.Add($"{Path.GetFileName(file)}: {unexpected}\n{errors}");
            }
        }

        Assert.NotEmpty(files);
        Assert.True(different.Count == 0, string.Join('\n', different));
        Assert.DoesNotContain(node.Log, line => line.Contains("worker", StringComparison.Ordinal));
    }
}
