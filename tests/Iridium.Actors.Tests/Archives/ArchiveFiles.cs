using Iridium.Actors.Features.Archives;

namespace Iridium.Actors.Tests.Archives;

/// <summary>Exports to and imports from memory, and takes archives apart.</summary>
internal static class ArchiveFiles
{
    public static async Task<byte[]> ExportAsync(this IridiumClient client, ExportOptions? options = null)
    {
        var archive = new MemoryStream();
        await client.ExportAsync(archive, options);
        return archive.ToArray();
    }

    public static Task<ImportSummary> ImportAsync(this IridiumClient client, byte[] archive) =>
        client.ImportAsync(new MemoryStream(archive));

    public static async Task<List<ArchiveRecord>> RecordsOfAsync(byte[] archive)
    {
        var reader = new ArchiveReader(new MemoryStream(archive));
        List<ArchiveRecord> records = [new() { Header = await reader.ReadHeaderAsync(default) }];
        while (await reader.ReadAsync(default) is { } record)
            records.Add(record);
        records.Add(new() { End = new ArchiveEnd { Programs = reader.Rules.Programs } });
        return records;
    }

    /// <summary>Frames any records with correct checksums, as an attacker can.</summary>
    public static async Task<byte[]> ForgeAsync(IEnumerable<ArchiveRecord> records)
    {
        var archive = new MemoryStream();
        var writer = new ArchiveWriter(archive);
        foreach (ArchiveRecord record in records)
            await writer.WriteAsync(record, default);
        await writer.FlushAsync(default);
        return archive.ToArray();
    }

    /// <summary>Returns the records of a one-program archive with that program under many names.</summary>
    public static List<ArchiveRecord> Multiply(List<ArchiveRecord> records, int count)
    {
        int start = records.FindIndex(record => record.Program is not null);
        List<ArchiveRecord> result = records[..start];
        for (int index = 1; index <= count; index++)
        {
            var program = new ArchivedProgram(records[start].Program) { Sender = index };
            program.Name = $"{program.Name.Split('/')[0]}/{index:D5}";
            result.Add(new() { Program = program });
            result.AddRange(records[(start + 1)..^1]);
        }
        result.Add(new() { End = new ArchiveEnd { Programs = count } });
        return result;
    }

    public static async Task AssertIntactAsync(this TestNode node) =>
        Assert.Empty((await node.Cluster.VerifyStoreAsync()).Findings);
}
