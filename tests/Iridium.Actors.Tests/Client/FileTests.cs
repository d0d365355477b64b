namespace Iridium.Actors.Tests.Client;

public sealed class FileTests : IDisposable
{
    private const string Journal = """
        log = open("log.txt", "a")
        def note(): log.write(open("in/next.txt").read())
        """;

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Files_that_a_program_and_its_host_wrote_survive_a_crash_and_an_upgrade()
    {
        await using (TestNode first = await TestNode.StartAsync(_store.Location))
        {
            IProgramAdmin before = await first.DeployAsync("journal", Journal);
            await before.WriteFileAsync("in/next.txt", "ab"u8.ToArray());
            await before.Call("note");
            await first.CrashAsync();
        }

        await using TestNode second = await TestNode.StartAsync(_store.Location);
        IProgramAdmin after = await second.DeployAsync("journal", Journal + "\ndef end(): log.write('.')");
        await after.Call("note");
        await after.Call("end");

        Assert.Equal("abab."u8.ToArray(), await after.ReadFileAsync("log.txt"));
        Assert.True(await after.DeleteFileAsync("in/next.txt"));
        Assert.Null(await after.ReadFileAsync("in/next.txt"));
        Assert.Equal("/app/log.txt", Assert.Single(await after.ListFilesAsync()).Path);
    }
}
