using System.Diagnostics;
using System.Text.Json;
using Iridium.Node.Options;
using Microsoft.Data.Sqlite;

namespace Iridium.Node.Tests.Client;

public sealed class ArchiveCommandTests(Daemon node) : IClassFixture<Daemon>
{
    private const string Counter =
        "total = 0\ndef add(number):\n    global total\n    total += number\n    return total\n";

    private string Store => Path.Combine(node.Folder.Path, "programs.db");

    [Fact]
    public async Task An_export_that_reads_the_store_itself_has_an_audit_entry()
    {
        string archive = await CreateAsync("audited");
        node.Variables["IRIDIUM_DATA_ROOT_DIR"] = node.Folder.Path;

        await RunAsync("export", archive, "--store", Store, "--tenant", "audited", "--program", "counter/a");

        Assert.Contains(
            $"user {Environment.UserName} without a node, tenant audited: export counter/a with --store",
            File.ReadAllText(Path.Combine(node.Folder.Path, "audit.log"))
        );
    }

    [Fact]
    public async Task A_tenant_is_moved_resumed_and_debugged()
    {
        string archive = await CreateAsync("acme");

        Assert.StartsWith(
            "Exported 1 program and 1 deployment of the tenant acme",
            await RunAsync("export", archive, "--tenant", "acme", "--move")
        );
        Assert.Contains(
            "iridium resume --all",
            (await node.RunAsync("call", "counter/a", "add", "1", "--tenant", "acme")).Failed()
        );
        Assert.Contains("The tenant acme exists already", (await node.RunAsync("import", archive)).Failed());
        Assert.Contains("resume --all --tenant new", await RunAsync("import", archive, "--tenant", "new"));
        Assert.Matches("counter/a +suspended", await RunAsync("ps", "--tenant", "new", "--status", "suspended"));
        Assert.Contains("unclear", (await node.RunAsync("resume", "--tenant", "new")).Failed(ExitCode.Usage));
        Assert.Contains("no tenant", (await node.RunAsync("resume", "--all", "--tenant", "nwe")).Failed());
        Assert.Contains(
            "give --store",
            (await node.RunProcessAsync("store", "verify", "--server", "node")).Failed(ExitCode.Usage)
        );
        Assert.Equal("Resumed 1 program.", await RunAsync("resume", "--all", "--tenant", "new"));
        Assert.Equal("6", await RunAsync("call", "counter/a", "add", "1", "--tenant", "new"));

        using Process debugger = node.Start(["debug", archive, "counter/a"]);
        await debugger.StandardInput.WriteLineAsync("variables");
        debugger.StandardInput.Close();
        Assert.Matches("total.* 5", await debugger.StandardOutput.ReadToEndAsync().WaitAsync(Daemon.Patience));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Bad_files_and_names_get_errors_and_leave_the_earlier_archive()
    {
        string archive = await CreateAsync("backup");
        node.Variables["IRIDIUM_DATA_ROOT_DIR"] = node.Folder.Path;
        await RunAsync("export", archive, "--store", Store, "--tenant", "backup");
        byte[] bytes = File.ReadAllBytes(archive);

        Assert.Contains(
            "no program 'counter/b'",
            (await node.RunAsync("export", archive, "--tenant", "backup", "--program", "counter/b")).Failed()
        );
        Assert.Contains("no store at", (await node.RunAsync("export", archive, "--store", $"{Store}.typo")).Failed());
        Assert.Equal(bytes, File.ReadAllBytes(archive));
        Assert.Equal([archive], Directory.GetFiles(node.Folder.Path, "backup.*"));
        Assert.False(File.Exists($"{Store}.typo"));

        // It exceeds the server's default limit for a body, and is rejected long before its end.
        File.WriteAllBytes(archive, [.. bytes[..^20], .. new byte[40_000_000]]);
        Assert.Contains(
            "does not match its checksum",
            (await node.RunAsync("import", archive, "--tenant", "none")).Failed()
        );
        Assert.Contains("not an archive", (await node.RunAsync("import", node.Folder.File("text", Counter))).Failed());
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task Damage_fails_an_export_midway_until_verify_has_repaired_it()
    {
        string archive = await CreateAsync("damaged");
        await RunAsync(
            "deploy",
            node.Folder.File("loud.py", "def say(count): print('x' * count)"),
            "--tenant",
            "damaged"
        );
        await RunAsync("call", "loud/a", "say", "200000", "--tenant", "damaged");
        await RunAsync("call", "loud/b", "say", "1", "--tenant", "damaged");
        using (var connection = new SqliteConnection($"Data Source={Store};Pooling=false"))
        {
            connection.Open();
            const string Damage =
                "UPDATE iridium_output SET checksum = 0 WHERE instance IN (SELECT instance FROM "
                + "iridium_program WHERE name = 'loud/b')";
            using var command = new SqliteCommand(Damage, connection);
            command.ExecuteNonQuery();
        }

        Assert.Contains(
            "'loud/b' cannot be exported",
            (await node.RunAsync("export", archive, "--tenant", "damaged")).Failed()
        );
        Assert.False(File.Exists(archive));
        Outcome found = await node.RunProcessAsync("store", "verify", "--output", "json");
        Assert.Equal(ExitCode.Stopped, found.Code);
        Assert.Equal(
            "output",
            JsonElement.Parse(found.Output).GetProperty("findings")[0].GetProperty("kind").ToString()
        );
        Assert.Contains(
            "1 repaired, 0 remaining",
            (await node.RunProcessAsync("store", "verify", "--repair")).Succeeded()
        );
        await RunAsync("export", archive, "--tenant", "damaged");
    }

    /// <returns>A path for the tenant's archive.</returns>
    private async Task<string> CreateAsync(string tenant)
    {
        await RunAsync("deploy", node.Folder.File("counter.py", Counter), "--tenant", tenant);
        await RunAsync("call", "counter/a", "add", "5", "--tenant", tenant);
        return Path.Combine(node.Folder.Path, $"{tenant}.archive");
    }

    private async Task<string> RunAsync(params string[] words) => (await node.RunAsync(words)).Succeeded();
}
