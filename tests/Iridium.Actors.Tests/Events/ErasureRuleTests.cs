using System.Text.RegularExpressions;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Tests.Events;

/// <summary>The schema says how an erasure treats each column of text, so that a new one cannot be forgotten.</summary>
public sealed class ErasureRuleTests : EventTest
{
    private static readonly (string Name, string Body)[] Tables =
    [
        .. Regex
            .Matches(StoreMigrations.Read(SqlDialect.PostgreSql, 1), @"(?s)CREATE TABLE (\w+) \((.*?)\n\);")
            .Select(table => (table.Groups[1].Value, table.Groups[2].Value)),
    ];

    private static readonly ILookup<string, string> ColumnsByRule = (
        from table in Tables
        from rule in Regex.Matches(table.Body, @"-- Erasure (deletes|clears|keeps|ignores) (.+)\.")
        from column in rule.Groups[2].Value.Split(", ")
        select (Rule: rule.Groups[1].Value, Column: $"{table.Name}.{column}")
    ).ToLookup(one => one.Rule, one => one.Column);

    /// <summary>A column that is checked against a list of values cannot hold a tenant's text.</summary>
    [Fact]
    public void Each_column_of_text_has_one_rule()
    {
        IEnumerable<string> columns =
            from table in Tables
            from declaration in Regex.Matches(table.Body, @"(?m)^ +(\w+) (TEXT|BYTEA|VARCHAR|JSON)")
            let column = declaration.Groups[1].Value
            where !Regex.IsMatch(table.Body, $@"CHECK \({column} IN\s")
            select $"{table.Name}.{column}";

        Assert.Contains("iridium_event.subject", columns);
        Assert.Equal(columns.Order(), ColumnsByRule.SelectMany(rule => rule).Order());
    }

    [Fact]
    public async Task A_subject_is_stored_and_erased_as_the_rules_say()
    {
        await StartNodeAsync();
        const string Rules = """
            from iridium import label

            def remind(name): pass

            @on("joined")
            def greet(event): return event.data

            @on("joined", per="subject")
            def welcome(event):
                print(event.data)
                label(name=event.data)
                send(remind, event.data, after=3600)

            @on("moved", per="subject", serial=True)
            def copy(event): raise ValueError(event.data)
            """;
        await DeployAsync("app", Rules);
        await Client.PublishAsync(new IridiumEvent("joined", "lovelace") { Subject = "lovelace", Id = "lovelace" });
        await RunsAsync(RunStatus.Succeeded, 2);
        await PublishAsync("moved", "lovelace", "lovelace");
        await PublishAsync("moved", "lovelace", "lovelace");
        await ReasonAsync("has failed");
        await Client.Failures.ListAsync();
        await Client.GetDeploymentHandle("app").StartRedeliveryAsync(new RedeliveryOptions { Subject = "lovelace" });
        SortedSet<string> before = Database.Search("lovelace");
        Assert.Superset(new HashSet<string> { "iridium_label.term", "iridium_run.subject" }, before);
        Assert.Empty(before.Intersect(ColumnsByRule["ignores"]));

        await Client.EraseSubjectAsync("lovelace");

        Assert.Empty(Database.Search("lovelace").Except(ColumnsByRule["keeps"]));
    }

    [Fact]
    public async Task Of_another_programs_sends_to_a_subject_only_those_that_wait_stay()
    {
        var time = await RestartWithClockAsync();
        await DeployAsync("crm", HandlerOf("copy", ", per='subject'") + "def take(text): note(text)");
        const string Sender = """
            @on("plan", per="subject")
            def plan(event):
                for delay in 2, 3600: send(instance("crm", "ada").take, "sent", after=delay)
            """;
        await DeployAsync("app", Sender);
        await PublishAsync("plan", subject: "bob");
        await TestNode.Until(() => Database.Count("iridium_run WHERE target = 'crm/ada'") == 2);
        time.Advance(TimeSpan.FromSeconds(3));
        await NotesAsync("sent");
        await TestNode.Until(() =>
            Database.Count("iridium_run WHERE target = 'crm/ada' AND status = 'succeeded'") == 1
        );

        await Client.EraseSubjectAsync("ada");

        Assert.Equal(1, Database.Count("iridium_run WHERE target = 'crm/ada'"));
        Assert.Equal(1, Database.Count("iridium_run WHERE target = 'crm/ada' AND ended_at IS NULL"));
        Assert.Empty(
            Database
                .Search("crm/ada")
                .Where(column => column.StartsWith("iridium_run.", StringComparison.Ordinal))
                .Except(ColumnsByRule["keeps"])
        );
    }
}
