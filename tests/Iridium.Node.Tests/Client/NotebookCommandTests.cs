namespace Iridium.Node.Tests.Client;

public sealed class NotebookCommandTests : IAsyncLifetime
{
    private readonly Daemon _node = new();

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Cells_are_run_and_read_and_their_notebook_is_deleted()
    {
        (await _node.RunAsync("notebooks", "files", "put", "chat", "n.txt", _node.Folder.File("n", "20"))).Succeeded();

        string first = (
            await _node.RunAsync("notebooks", "run", "chat", "n = int(open('n.txt').read())\nprint('read')\nn")
        ).Succeeded();
        string failed = (await _node.RunAsync("notebooks", "run", "chat", "n / 0")).Failed();
        string json = (await _node.RunAsync("notebooks", "run", "chat", "print(n)", "--output", "json")).Succeeded();

        Assert.Equal("read\n20", first);
        Assert.Contains("ZeroDivisionError: division by zero", failed);
        Assert.StartsWith("""{"output":"20\n","value":null,""", json);
        Assert.Contains("n / 0\n#> Traceback", (await _node.RunAsync("notebooks", "cells", "chat")).Succeeded());
        Assert.Contains("Runs Python", (await _node.RunAsync("notebooks", "tools", "chat")).Succeeded());
        Assert.Contains("chat", (await _node.RunAsync("notebooks")).Succeeded());
        string sleeping = (
            await _node.RunAsync("notebooks", "run", "chat", "await asyncio.sleep(9999)", "--timeout", "0s")
        ).Failed();
        string id = System.Text.RegularExpressions.Regex.Match(sleeping, @"call_[\w-]+").Value;
        (await _node.RunAsync("cancel", id)).Succeeded();
        Assert.Contains("CancelledError", (await _node.RunAsync("notebooks", "result", id)).Failed());
        (await _node.RunAsync("notebooks", "delete", "chat")).Succeeded();
        Assert.Contains("no notebook 'chat'", (await _node.RunAsync("notebooks", "delete", "chat")).Failed());
    }
}
