using System.Text.Json;
using Iridium.Node.Endpoints;
using Iridium.Node.Programs;
using Iridium.Node.Tests.Shell;
using Iridium.Palladium;
using Iridium.Palladium.Errors;

namespace Iridium.Node.Tests.Endpoints;

/// <summary>A running node says what its programs may import, for editors and the compiler.</summary>
public sealed class StubTests
{
    [Fact]
    public async Task Programs_are_checked_by_what_a_node_offers()
    {
        using var folder = new TemporaryFolder();
        await using var node = ShellNode.InCluster("node1", "iridium.modules { kv = on, http.allowed-hosts = example.com }");
        var answer = new StringWriter();
        await new PbmCommandHandler(node.System, node.Client, node.Cluster).Answer(new PbmRequest("program stubs"), Write, CancellationToken.None);
        // A node cannot write elsewhere.
        foreach (string file in (string[])["../outside.pyi", "/tmp/outside.pyi", "a/../../outside.pyi", "run.py"]) await Write(new PbmReply.Stub(file, ""));
        Assert.Equal(["http.pyi", "iridium.pyi", "kv.pyi"], StubFiles.Write($"{answer}", folder.Path).Select(Path.GetFileName).Order());
        Assert.Equal(3, Directory.GetFileSystemEntries(folder.Path).Length);

        PythonFiles files = new(Path.Combine(folder.Path, "shop.py"), 100_000);
        Assert.Empty(Compile("import http, iridium, kv\nkv.set('tea', http.get('https://example.com').text)\niridium.find('shop')"));
        Assert.Equal("set() missing 1 required positional argument: 'value'", Assert.Single(Compile("import kv\nkv.set('tea')")).Message);

        IEnumerable<SourceError> Compile(string text) => PythonScript.Compile(text, find: files.Find).Errors;

        Task Write(PbmReply reply) => answer.WriteLineAsync(JsonSerializer.Serialize(reply, PbmJson.Default.PbmReply));
    }
}
