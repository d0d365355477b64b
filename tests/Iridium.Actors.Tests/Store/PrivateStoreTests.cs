namespace Iridium.Actors.Tests.Store;

public sealed class PrivateStoreTests
{
    [Fact]
    public async Task A_new_store_and_its_folder_can_be_read_only_by_their_owner()
    {
        if (OperatingSystem.IsWindows())
            return;
        DirectoryInfo root = Directory.CreateTempSubdirectory();
        await using (TestNode node = await TestNode.StartAsync(Path.Combine(root.FullName, "new", "data", "a.db")))
        {
            await (await node.DeployAsync("counter", Sources.Counter)).Call("add", 1);

            FileSystemInfo[] created = root.GetFileSystemInfos("*", SearchOption.AllDirectories);
            Assert.Contains(created, file => file.Name == "a.db-wal");
            Assert.DoesNotContain(created, file =>
                (file.UnixFileMode & (UnixFileMode.GroupRead | UnixFileMode.OtherRead)) != 0
            );
        }
        root.Delete(recursive: true);
    }
}
