using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using System.Runtime.CompilerServices;
using Iridium.Actors;
using Microsoft.Data.Sqlite;

namespace Iridium.MultiNode.Stories;

/// <summary>
/// This build resumes and upgrades the programs in the stores and archives that <c>scripts/dev/freeze-store</c> wrote
/// with each stable release, and in those that it writes with this build. A release's store opens only while the first
/// schema script is as it was.
/// </summary>
public sealed class FrozenStoreTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("iridium-frozen-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Frozen_workflows_resume_and_are_upgraded_from_their_store_and_from_their_archive()
    {
        string[] arguments = [Path.Combine(AppContext.BaseDirectory, "iridium"), "current", _folder.FullName];
        using Process freezing = Process.Start(Path.Combine(Sources(), "../../../scripts/dev/freeze-store"), arguments);
        await freezing.WaitForExitAsync();
        Assert.Equal(0, freezing.ExitCode);

        string[] releases = Directory.GetFiles(Sources(), "*.archive");
        foreach (string archive in releases.Append(Path.Combine(_folder.FullName, "current.archive")))
        {
            string folder = _folder.CreateSubdirectory(Path.GetFileNameWithoutExtension(archive)).FullName;
            await ResumeStoreAsync(Path.ChangeExtension(archive, "tar.gz"), folder);
            await ResumeArchiveAsync(archive, folder);
        }
    }

    private static async Task ResumeStoreAsync(string file, string folder)
    {
        await using (var archive = new GZipStream(File.OpenRead(file), CompressionMode.Decompress))
            await TarFile.ExtractToDirectoryAsync(archive, folder, overwriteFiles: false);
        string location = Path.Combine(folder, "programs.db");
        await using (var connection = new SqliteConnection($"Data Source={location};Pooling=false"))
        {
            // A store that was frozen seconds ago still has the lease of the node that was killed.
            await connection.OpenAsync();
            await using var expire = new SqliteCommand("UPDATE iridium_node SET renewed_at = 0", connection);
            await expire.ExecuteNonQueryAsync();
        }
        await using TestNode node = await StartAsync(location);
        await UpgradeAndFinishAsync(node);
        await DeliverAsync(node);
        Assert.Equal(1, (await node.Tenants.RotateSecretsAsync()).Rotated);
    }

    private static async Task ResumeArchiveAsync(string file, string folder)
    {
        await using TestNode node = await StartAsync(Path.Combine(folder, "imported.db"));
        await using FileStream archive = File.OpenRead(file);
        await node.Client.ImportAsync(archive);
        await node.Client.ResumeImportedAsync();
        await UpgradeAndFinishAsync(node);
        await DeliverAsync(node);
    }

    /// <remarks>The script's key is the second, so a rotation must decrypt the secret.</remarks>
    private static Task<TestNode> StartAsync(string location) =>
        TestNode.StartAsync(location, configure: options =>
            options.Secrets.Keys =
                $"{Convert.ToBase64String([1, .. new byte[31]])} {Convert.ToBase64String(new byte[32])}"
        );

    private static async Task DeliverAsync(TestNode node)
    {
        var repeated = new IridiumEvent("order.placed", new { Number = 1 }) { Id = "order-1", Subject = "ada" };
        Assert.True((await node.Client.PublishAsync(repeated)).IsDuplicate);

        await node.Client.GetDeploymentHandle("rules").SetStateAsync(DeploymentState.Active);

        var succeeded = new RunQuery { Deployment = "rules", Status = RunStatus.Succeeded };
        await TestNode.Until(async () => await node.Client.ListRunsAsync(succeeded).CountAsync() == 4);
        Assert.Equal([1, 2], (await node.Client.GetProgram("rules", "ada").QueryAsync<int[]>("seen")).AsEnumerable());
    }

    private static async Task UpgradeAndFinishAsync(TestNode node)
    {
        Assert.Equal("8.50", await node.Client.GetProgram("orders", "retained").Call<string>("total"));

        DeploymentPlan plan = (
            await node.Client.DeployAsync(
                "orders",
                TestNode.Source(await File.ReadAllTextAsync(Path.Combine(Sources(), "v3", "orders.py")), "orders.py")
            )
        ).Plan!;

        Assert.Equal(3, plan.Tried);
        Assert.Equal(["second", "third", "placed by v1 for 5.50"], await FinishAsync("behind"));
        Assert.Equal(["second", "third", "placed by v1 for 9.50"], await FinishAsync("retained"));
        Assert.Equal(["third", "placed by v2 for 5.50"], await FinishAsync("fresh"));

        async Task<string[]> FinishAsync(string key)
        {
            ProgramHandle order = node.Client.GetProgram("orders", key);
            await order.Call("approve");
            await order.CallAsync<object?>("place", [], new CallOptions { IdempotencyKey = "placed" });
            Assert.Equal("remind", (await order.InspectAsync()).Timers.Single().Function);
            return await order.Call<string[]>("show");
        }
    }

    private static string Sources([CallerFilePath] string caller = "") =>
        Path.Combine(Path.GetDirectoryName(caller)!, "../../fixtures/FrozenStores");
}
