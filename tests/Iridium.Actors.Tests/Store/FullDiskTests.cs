using System.Diagnostics;
using System.Security.Cryptography;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Tests.Store;

/// <summary>A node whose SQLite store is on a small file system of its own.</summary>
[Trait("Category", "Long")]
public sealed class FullDiskTests : IDisposable
{
    private const string Source = """
        kept = []
        def keep(text):
            kept.append(text)
            return len(kept)
        """;

    private readonly string _disk = Directory.CreateTempSubdirectory("iridium-disk-").FullName;

    public FullDiskTests() => Assert.True(Mount(_disk));

    public void Dispose() => Unmount(_disk);

    [MountFact]
    public async Task Programs_deployments_and_tenants_can_be_deleted_to_make_room()
    {
        await using TestNode node = await TestNode.StartAsync(Path.Combine(_disk, "programs.db"));
        ProgramHandle survivor = await node.DeployAsync("survivor", Source);
        await survivor.Call("keep", "");
        ProgramHandle[] doomed =
        [
            await node.DeployAsync("program", Source),
            await node.DeployAsync("deployment", Source),
            await node.DeployAsync("any", Source, tenant: "tenant"),
        ];
        foreach (ProgramHandle program in doomed)
        {
            for (int i = 0; i < 10; i++)
                await program.Call("keep", Convert.ToBase64String(RandomNumberGenerator.GetBytes(200_000)));
        }
        Func<Task<bool>>[] deletions =
        [
            () => doomed[0].DeleteAsync(),
            () => node.Client.DeleteDeploymentAsync("deployment"),
            () => node.Tenants.DeleteAsync("tenant"),
        ];

        int calls = 1;
        foreach (Func<Task<bool>> delete in deletions)
        {
            await FillAsync(node.Services.Session.Store!);
            Assert.True(await delete().WaitAsync(TestNode.Patience));
            Assert.Equal(++calls, await survivor.Call<int>("keep", ""));
        }
    }

    [MountFact]
    public async Task A_commit_that_has_no_room_for_its_surplus_keeps_no_program_from_being_deleted()
    {
        await using TestNode node = await TestNode.StartAsync(Path.Combine(_disk, "programs.db"));
        ProgramHandle other = await node.DeployAsync("other", Source);
        ProgramHandle large = await node.DeployAsync("large", Source);
        await other.Call("keep", "");
        await large.Call("keep", "");
        ProgramStore store = node.Services.Session.Store!;
        ProgramRecord record = (await store.FindProgramAsync(large.Id))!;
        StoredResult[] results =
        [
            .. Enumerable
                .Range(0, 200_000)
                .Select(key => new StoredResult($"{key}", DateTimeOffset.MaxValue.AddYears(-1), new byte[1])),
        ];
        await store.Writer.CommitAsync(new(record, CommitKind.Append) { Results = results });
        await FillAsync(store);
        await Assert.ThrowsAsync<StoreUnavailableException>(() => store.FindProgramAsync(large.Id));

        Assert.True(await other.DeleteAsync());
        await new SubjectEraser(store.Database, large.Id.Tenant, "any").PurgeAsync();
        Assert.True(await large.DeleteAsync());

        Assert.Null(await store.FindProgramAsync(large.Id));
    }

    private static bool Mount(string folder) => Run("mount", "-t", "tmpfs", "-o", "size=48m", "tmpfs", folder);

    private static void Unmount(string folder)
    {
        Run("umount", "--lazy", folder);
        Directory.Delete(folder);
    }

    private static bool Run(string program, params string[] arguments)
    {
        using Process process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardError = true }
        )!;
        process.WaitForExit();
        return process.ExitCode == 0;
    }

    /// <summary>Leaves no room on the disk, or in the write-ahead log for even the smallest transaction.</summary>
    private async Task FillAsync(ProgramStore store)
    {
        await using (
            FileStream filler = new(
                Path.Combine(_disk, $"{Guid.NewGuid()}"),
                FileMode.Create,
                FileAccess.Write,
                default,
                0
            )
        )
            Assert.Throws<IOException>(() => filler.Write(new byte[48 << 20]));
        foreach (int bytes in (int[])[100_000, 1])
        {
            await Assert.ThrowsAsync<StoreUnavailableException>(async () =>
            {
                for (int i = 0; i < 100_000; i++)
                    await store.Blobs.PutAsync(RandomNumberGenerator.GetBytes(bytes), new("filler", ""));
            });
        }
    }

    private sealed class MountFactAttribute : FactAttribute
    {
        public MountFactAttribute()
        {
            if (TestStore.IsPostgreSql || !OperatingSystem.IsLinux())
            {
                Skip = "It applies only to SQLite on Linux.";
                return;
            }
            string folder = Directory.CreateTempSubdirectory("iridium-disk-").FullName;
            Skip = Mount(folder) ? null : "It needs the right to mount a tmpfs.";
            Unmount(folder);
        }
    }
}
