using System.Text.RegularExpressions;

namespace Iridium.Actors.Store.Sql;

/// <summary>
/// Declares how the rows of a table are billed and removed. Billing, its verification, the deletion of programs and
/// tenants, and the sweep all read <see cref="All"/>.
/// </summary>
/// <remarks>
/// <para>
/// A trigger adds a row's size to <c>iridium_usage</c> in the statement that inserts, resizes or deletes it. So no
/// statement can forget to, and a row that two transactions delete is subtracted once. Like a commit, a trigger takes a
/// usage row that nobody else holds, and so never waits.
/// </para>
/// <para>
/// The four tables of programs' data have no triggers, because every commit writes to them. <c>StoredBytes</c> counts
/// those. After a release, a change to a table's size needs a migration that replaces its triggers.
/// </para>
/// </remarks>
/// <param name="Size">
/// An expression for a row's size, including its index entries, in which <c>@column</c> is a column's value and
/// <c>#column</c> its length in bytes. It is empty if the table has no triggers.
/// </param>
/// <param name="Owner">A condition on the tenant <c>t</c> that a row belongs to. An update never changes it.</param>
internal sealed record StoreTable(string Name, string Size = "", string Owner = "t.id = @tenant")
{
    /// <summary>
    /// The catalog. A batch of creations is billed with one statement, which a trigger would repeat for each row.
    /// </summary>
    public static StoreTable Programs { get; } =
        new(
            "iridium_program",
            "200 + 5 * #name + 2 * #waits_at + #labels + #crashes + #detail + #last_failure + #rejection"
        )
        {
            BilledInserts = null,
        };

    /// <summary>What a tenant is charged per event id. The triggers and the quota check must agree on it.</summary>
    public const int EventIdBytes = 150;

    /// <summary>A publication bills its rows with one statement too, which leaves those of an import.</summary>
    public static StoreTable Deliveries { get; } =
        new("iridium_delivery", "300 + #deployment + 3 * #target + #function + #id + #header + #event")
        {
            Since = 8,
            IsDeletedWithTenant = true,
            BilledInserts = "WHEN (NEW.suspension IS NOT NULL)",
        };

    public static IReadOnlyList<StoreTable> All { get; } =
    [
        Programs,
        new("iridium_journal") { IsDeletedWithProgram = true },
        new("iridium_snapshot") { IsDeletedWithProgram = true },
        new("iridium_output") { IsDeletedWithProgram = true },
        new("iridium_call") { IsDeletedWithProgram = true },
        // Each tenant that uses a blob pays for all of it, so that its usage does not depend on other tenants.
        new("iridium_blob_use", "400 + @size"),
        new("iridium_blob_hold", "250 + 2 * #deployment"),
        new("iridium_deployment", "400 + 2 * #name"),
        new("iridium_origin", "500 + 2 * #deployment"),
        new("iridium_watch", "100 + 3 * #key + 2 * #watched + 2 * #target + #function + #arguments")
        {
            IsDeletedWithTenant = true,
        },
        new(
            "iridium_pending",
            "400 + #call_key + #function + #decided_by + #message + #description + #arguments + #result"
        )
        {
            IsDeletedWithProgram = true,
            ExpiresAt = "purge_at",
        },
        new(
            "iridium_job",
            "500 + #deployment + #goal + #error + #after_name + #selected + #filter_text + #function + #definition",
            "t.name = @owner"
        ),
        new("iridium_outcome", "150 + 3 * #name + #detail") { IsDeletedWithProgram = true },
        // A revoked token outlives its tenant, and must not count toward another one of the same name.
        new("iridium_token", "(1 - @is_revoked) * (500 + #name)", "t.name = @tenant"),
        new("iridium_occurrence", "100 + #type + #place + #message"),
        new("iridium_failure", "200 + #deployment + #program + #type + #place + #message"),
        new("iridium_failure_count", "100"),
        new("iridium_label", "100 + 3 * #key + 3 * #value + 2 * #name") { IsDeletedWithProgram = true },
        new("iridium_waiting", "250")
        {
            Since = 9,
            IsDeletedWithProgram = true,
            ExpiresAt = "expires_at",
        },
        new("iridium_secret", "100 + 2 * #name + #host + #header + #ciphertext"),
        // A batch of commits bills the ends of its runs with one statement. See RunTable.BytesOf.
        new("iridium_run", "@size")
        {
            Since = 9,
            BilledInserts = "WHEN (NEW.ended_at IS NULL)",
            BillsUpdates = false,
            IsDeletedWithProgram = true,
            ExpiresAt = "expires_at",
        },
        new("iridium_event", $"{EventIdBytes}")
        {
            Since = 8,
            IsDeletedWithTenant = true,
            ExpiresAt = "expires_at",
            BilledInserts = Deliveries.BilledInserts,
        },
        Deliveries,
    ];

    public static IEnumerable<StoreTable> Billed => All.Where(table => table.Size.Length > 0);

    /// <summary>The schema version that creates the table, and so its triggers.</summary>
    public int Since { get; init; } = 1;

    /// <summary>Whether its rows are purged after their programs. It needs an index on <c>instance</c>.</summary>
    public bool IsDeletedWithProgram { get; init; }

    /// <summary>Whether a tenant's deletion removes its rows in pages. It needs an index on <c>tenant</c>.</summary>
    public bool IsDeletedWithTenant { get; init; }

    /// <summary>The indexed column with the time at which the sweep deletes a row; null if it has none.</summary>
    public string? ExpiresAt { get; init; }

    /// <summary>The clause that limits the trigger for inserts; null if there is no such trigger.</summary>
    private string? BilledInserts { get; init; } = "";

    private bool BillsUpdates { get; init; } = true;

    /// <summary>Returns an expression for the size of the rows of the tenant <c>t</c>.</summary>
    public string Sum() => $"(SELECT COALESCE(SUM({SizeOf("b")}), 0) FROM {Name} b WHERE {Expand(Owner, "b")})";

    /// <summary>Returns an expression for the size of a row.</summary>
    /// <param name="row">The row's alias.</param>
    public string SizeOf(string row) => $"({Expand(Size, row)})";

    /// <summary>Returns the statements that create the table's triggers.</summary>
    public IEnumerable<string> CreateTriggers(SqlDialect dialect)
    {
        string columns = string.Join(", ", Words(Size).Where(word => word[0] is '@' or '#').Select(word => word[1..]));
        List<(string Name, string Event, string When, string Statement)> triggers =
        [
            ("bill_delete", $"DELETE ON {Name}", "", AddUsage("OLD", $"-{SizeOf("OLD")}")),
        ];
        if (columns.Length > 0 && BillsUpdates)
        {
            string resize = AddUsage("NEW", $"{SizeOf("NEW")} - {SizeOf("OLD")}");
            string differs = $"WHEN ({SizeOf("NEW")} <> {SizeOf("OLD")})";
            triggers.Add(("bill_update", $"UPDATE OF {columns} ON {Name}", differs, resize));
        }
        if (BilledInserts is not null)
            triggers.Add(("bill_insert", $"INSERT ON {Name}", BilledInserts, AddUsage("NEW", SizeOf("NEW"))));
        // An older release purges a program without knowing this table. Rows that do not expire would stay billed.
        if (IsDeletedWithProgram && Since > 1)
            triggers.Add(
                ("purge", "DELETE ON iridium_tombstone", "", $"DELETE FROM {Name} WHERE instance = OLD.instance")
            );
        foreach ((string name, string change, string when, string statement) in triggers)
        {
            string trigger = $"{Name}_{name}";
            string create = $"CREATE TRIGGER {trigger} AFTER {change} FOR EACH ROW {when}";
            if (dialect == SqlDialect.Sqlite)
            {
                yield return $"{create}\nBEGIN\n{statement};\nEND";
                continue;
            }
            yield return $"CREATE FUNCTION {trigger}() RETURNS trigger LANGUAGE plpgsql AS $bill$ BEGIN\n{statement};\n"
                + "RETURN NULL; END $bill$";
            yield return $"{create} EXECUTE FUNCTION {trigger}()";
        }
    }

    private static IEnumerable<string> Words(string expression) =>
        expression.Split([' ', '(', ')'], StringSplitOptions.RemoveEmptyEntries);

    private static string Expand(string expression, string row) =>
        Regex.Replace(expression, @"([@#])(\w+)", column =>
            column.Groups[1].Value == "@"
                ? $"{row}.{column.Groups[2]}"
                : $"COALESCE(octet_length({row}.{column.Groups[2]}), 0)"
        );

    private string AddUsage(string row, string bytes) =>
        $$"""
            INSERT INTO iridium_usage (tenant, slot, programs, calls, fuel, stored_bytes)
            SELECT t.id, COALESCE((SELECT u.slot FROM iridium_usage u WHERE u.tenant = t.id LIMIT 1 {skip_locked}),
                {random}), 0, 0, 0, {{bytes}}
            FROM iridium_tenant t WHERE {{Expand(Owner, row)}}
            ON CONFLICT (tenant, slot) DO UPDATE SET stored_bytes = iridium_usage.stored_bytes + excluded.stored_bytes
            """;
}
