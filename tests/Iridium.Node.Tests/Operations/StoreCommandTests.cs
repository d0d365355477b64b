using Iridium.Node.Commands;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Operations;

public sealed class StoreCommandTests
{
    [Fact]
    public async Task Migrate_creates_the_default_store_and_script_only_prints_it()
    {
        using var folder = new TemporaryFolder();
        string store = Path.Combine(folder.Path, "programs.db");
        Assert.Contains("CREATE TABLE", await RunAsync("store", "migrate", "--script", "--data-root-dir", folder.Path));
        Assert.False(File.Exists(store));
        Assert.Equal(
            $"The schema of {store} is up to date.\n",
            await RunAsync("store", "migrate", "--data-root-dir", folder.Path)
        );
        Assert.True(File.Exists(store));
    }

    [Fact]
    public async Task A_token_that_is_made_without_a_node_has_an_audit_entry_without_its_secret()
    {
        using var folder = new TemporaryFolder();

        string[] parts = (await RunAsync("store", "token", "ada", "--data-root-dir", folder.Path)).Trim().Split('_');

        string entry = Assert.Single(File.ReadAllLines(Path.Combine(folder.Path, "audit.log")));
        Assert.Contains($"user {Environment.UserName} without a node", entry);
        Assert.Contains($"create token {parts[^2]} (ada) with the roles admin", entry);
        Assert.DoesNotContain(parts[^1], entry);
    }

    [Fact]
    public async Task A_store_that_cannot_be_reached_is_reported_without_its_password()
    {
        var error = await Assert.ThrowsAsync<UserErrorException>(() =>
            RunAsync("store", "migrate", "--store", "postgres://ada:secret@127.0.0.1:1/db")
        );
        Assert.Equal(ExitCode.NotStarted, error.Code);
        Assert.DoesNotContain("secret", error.Errors[0].ToText());
    }

    [Fact]
    public async Task A_node_reports_a_host_name_as_a_mistake_in_its_options()
    {
        using var folder = new TemporaryFolder();

        var error = await Assert.ThrowsAsync<UserErrorException>(() =>
            RunAsync("--daemon-mode", "--start-cluster", "--store", "localhost", "--data-root-dir", folder.Path)
        );

        Assert.Equal(ExitCode.NotStarted, error.Code);
        Assert.Contains("looks like a host name", error.Errors[0].ToText());
    }

    private static async Task<string> RunAsync(params string[] words)
    {
        var output = new StringWriter();
        Assert.Equal(ExitCode.Ok, await new IridiumCommand(_ => null).RunAsync(words, output, TextWriter.Null));
        return output.ToString();
    }
}
