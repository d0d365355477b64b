using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;

namespace Iridium.Actors.Tests.Events;

public sealed class DataModelPageTests : EventTest
{
    private const string Generated = "This section is generated from the comments in `postgresql.sql`.\n";

    private static readonly string Page = PathOf("docs/project/data-model.md");

    public override Task InitializeAsync() => StartNodeAsync();

    [Fact]
    public async Task Its_queries_show_why_an_event_waits()
    {
        await DeployAsync("app", Sync, "acme");
        foreach (string data in (string[])["bad", "next"])
            await Client.ForTenant("acme").PublishAsync(new IridiumEvent("sync", data) { Subject = "ticket-7" });
        string[] queries =
        [
            .. Regex.Matches(await File.ReadAllTextAsync(Page), "```sql([^;]+);").Select(sql => sql.Groups[1].Value),
        ];

        await TestNode.Until(() =>
            Database.Count($"({queries[0]}) q WHERE state = 'blocked' AND reason LIKE 'sync() has failed%'") == 1
        );

        Assert.Equal(2, Database.Count($"({queries[1]}) q WHERE status IN ('failed', 'queued')"));
    }

    [Fact]
    public void It_has_each_table_and_index_of_the_schema()
    {
        string schema = File.ReadAllText(PathOf("src/Iridium.Actors/Engine/Store/Sql/postgresql.sql"));
        string page = File.ReadAllText(Page);
        var expected = new StringBuilder(page[..page.IndexOf(Generated, StringComparison.Ordinal)] + Generated);
        const string Item =
            @"^-- =+\n-- (?<section>.+)\n-- =+\n|(^-- (?<comment>.+)\n)*^CREATE (UNIQUE )?(?<kind>\w+) iridium_(?<name>\w+)";
        string purpose = "";
        foreach (
            GroupCollection item in Regex.Matches(schema, Item, RegexOptions.Multiline).Select(match => match.Groups)
        )
        {
            if (item["comment"].Success)
                purpose = string.Join(' ', item["comment"].Captures);
            if (item["section"].Success)
                expected.Append($"\n### {item["section"]}\n\n| Table | Index | Purpose |\n|---|---|---|\n");
            else if (item["kind"].Value == "TABLE")
                expected.Append($"| `{item["name"]}` | | {purpose} |\n");
            else
                expected.Append($"| | `{item["name"]}` | {purpose} |\n");
        }

        if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") == "1")
            File.WriteAllText(Page, expected.ToString());
        Assert.Equal(expected.ToString(), File.ReadAllText(Page));
    }

    private static string PathOf(string file, [CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "../../..", file);
}
