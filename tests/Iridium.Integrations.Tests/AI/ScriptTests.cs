using Iridium.Actors;

namespace Iridium.AI.Tests;

/// <summary>Code as language models write it, and cells with the results that Jupyter would give.</summary>
public sealed class ScriptTests(ScriptTests.Node node) : IClassFixture<ScriptTests.Node>
{
    private static readonly string Cases = Path.Combine(AppContext.BaseDirectory, "AI", "Cases");

    private static readonly Dictionary<string, string> Scripts = File.ReadAllText(Path.Combine(Cases, "scripts.txt"))
        .Split("# %% ")[1..]
        .Select(script => script.Split('\n', 2))
        .ToDictionary(parts => parts[0], parts => parts[1]);

    public static TheoryData<string> ScriptNames => [.. Scripts.Keys];

    public static TheoryData<string> Notebooks =>
        [.. Directory.GetFiles(Cases, "*.cells").Select(file => Path.GetFileName(file))];

    [Theory, MemberData(nameof(ScriptNames))]
    public async Task A_typical_script_runs_at_the_first_attempt(string name)
    {
        string[] parts = Scripts[name].Split("#~ ");

        CellResult result = await node.Host.Client.Notebooks.Get(name).RunAsync(parts[0]);

        bool shows = result.ToText().Contains(parts[1].TrimEnd(), StringComparison.Ordinal);
        Assert.True(result.Status == CellStatus.Completed && shows, result.ToText());
    }

    /// <summary>
    /// In a cell, <c>#&gt;</c> is a line of output, <c>#=</c> the value, and <c>#!</c> the error's type.
    /// </summary>
    [Theory, MemberData(nameof(Notebooks))]
    public async Task Each_cell_has_its_expected_result(string file)
    {
        INotebook notebook = node.Host.Client.Notebooks.Get(file);
        foreach (string cell in (await File.ReadAllTextAsync(Path.Combine(Cases, file))).Split("# %%\n")[1..])
        {
            CellResult result = await notebook.RunAsync(cell);

            string Marked(string mark) =>
                string.Join(
                    '\n',
                    cell.Split('\n')
                        .Where(line => line.StartsWith(mark, StringComparison.Ordinal))
                        .Select(line => line[3..])
                );
            var actual = (result.Output.TrimEnd('\n'), result.Value ?? "", result.Error?.Type ?? "");
            Assert.True((Marked("#>"), Marked("#="), Marked("#!")) == actual, $"{cell}\n{result.ToText()}");
        }
    }

    public sealed class Node : IAsyncLifetime
    {
        public CodeModeHost Host { get; private set; } = null!;

        public async Task InitializeAsync() =>
            Host = await Shop.StartAsync(iridium => iridium.AddNotebookTools(new Shop().Tools()));

        public Task DisposeAsync() => Host.DisposeAsync().AsTask();
    }
}
