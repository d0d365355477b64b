using Iridium.Actors;
using Iridium.Palladium;
using Iridium.Testing;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>The example of docs/write-scripts/files.md.</summary>
public sealed class Packages
{
    [Fact]
    public async Task An_application_deploys_a_script_with_its_packages_and_data()
    {
        using var scripts = new TemporaryFolder();
        string folder = scripts.Path;
        Directory.CreateDirectory(Path.Combine(folder, "deps"));
        Directory.CreateDirectory(Path.Combine(folder, "templates"));
        scripts.File("deps/filler.py", "def fill(path, name): return open(path).read().format(name)\n");
        scripts.File("templates/letter.txt", "Dear {}");
        scripts.File("report.py", "import filler\ndef render(): return filler.fill('templates/letter.txt', 'Ada')\n");
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services => services.AddIridium());
        IIridiumClient iridium = host.Client;

        // begin-snippet: deploy-packages
        var dependencies = new PythonDependencies
        {
            Packages = [Path.Combine(folder, "deps")],
            Data = [Path.Combine(folder, "templates")],
        };
        string path = Path.Combine(folder, "report.py");
        var source = new ProgramSource(File.ReadAllText(path), "report.py") { Files = dependencies.Collect(path) };
        await iridium.DeployAsync("report", source);
        // end-snippet

        Assert.Equal("Dear Ada", await iridium.GetProgram("report", "may").CallAsync<string>("render", []));
        // The tool and the HTTP client send the same files as a plain map.
        Assert.False((await iridium.DeployAsync("report", source with { Files = source.Files.ToDictionary() })).IsNew);
    }
}
