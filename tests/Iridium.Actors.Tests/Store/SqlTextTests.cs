using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Tests.Store;

public sealed class SqlTextTests : StoreTest
{
    [Fact]
    public async Task A_value_never_becomes_SQL()
    {
        const string Hostile = "'; DROP TABLE iridium_store; -- ? $1 {lock}";

        Assert.Equal(Hostile, await Store.Database.FindAsync<string>(ProgramId.DefaultTenant, $"SELECT {Hostile}"));
    }

    [Fact]
    public void A_statement_has_one_template_for_all_values()
    {
        Assert.Same(Select(1, "a").Template, Select(2, null).Template);

        static SqlText Select(long id, string? name) => $"SELECT {id} WHERE {(SqlText)$"name = {name}"}";
    }

    [Fact]
    public async Task Statements_that_filters_build_are_not_kept()
    {
        List<WeakReference> templates = [];
        for (int labels = 1; labels <= 16; labels++)
            templates.Add(await ListAsync(labels));
        GC.Collect();

        // A connection's thread can still refer to its latest statement.
        Assert.InRange(templates.Count(template => template.IsAlive), 0, templates.Count / 2);

        async Task<WeakReference> ListAsync(int labels)
        {
            var query = new ProgramQuery { Labels = Enumerable.Range(0, labels).ToDictionary(i => $"{i}", _ => "x") };
            SqlText sql = $"SELECT COUNT(*) {new CatalogFilter(query).OfTenant("acme").Rows("label")}";
            Assert.Equal(0, await Store.Database.FindAsync<long>(ProgramId.DefaultTenant, sql));
            return new WeakReference(sql.Template);
        }
    }

    [Fact]
    public async Task A_part_that_one_database_omits_does_not_shift_the_other_arguments()
    {
        SqlText omitted = Db.IfConcurrent($"+ 0 * {5}");

        Assert.Equal(
            12,
            await Store.Database.FindAsync<long>(ProgramId.DefaultTenant, $"SELECT 10 * {1} {omitted} + {2} {omitted}")
        );
    }

    [Fact]
    public async Task A_column_is_read_only_by_a_name_that_no_other_has()
    {
        SqlText query = $"SELECT 1 AS twice, 2 AS once, 3 AS twice";

        Assert.Equal(2, await Store.Database.FindAsync(ProgramId.DefaultTenant, query, row => row.Long("once")));
        foreach (string name in (string[])["twice", "never"])
        {
            var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
                Store.Database.FindAsync(ProgramId.DefaultTenant, query, row => row.Long(name))
            );
            Assert.Contains($"'{name}'", error.Message);
        }
    }
}
