using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Features.Events;

/// <summary>The runs of the first of some events, as far as one transaction can remove them.</summary>
/// <param name="End">For a single event that has more runs, the first that does not fit; otherwise null.</param>
internal sealed record RunPage(SqlText Tenant, long[] Events, long? End)
{
    public const int MaxRuns = 1000;

    /// <summary>Selects the runs.</summary>
    public SqlText From =>
        $"""
            FROM iridium_run {Db.Index("iridium_run_event")}
            WHERE tenant = {Tenant} AND event IN {Events} {SqlText.If(End is not null, $"AND number < {End}")}
            """;

    public static async ValueTask<RunPage> FindAsync(SqlTransaction transaction, SqlText tenant, long[] events)
    {
        var all = new RunPage(tenant, events, End: null);
        List<(long Event, long Run)> surplus = await transaction.QueryAsync(
            $"SELECT event, number {all.From} ORDER BY event, number LIMIT 1 OFFSET {MaxRuns:literal}",
            row => (row.Long("event"), row.Long("number"))
        );
        if (surplus is not [var first])
            return all;
        long[] whole = Array.FindAll(events, number => number < first.Event);
        return whole.Length > 0 ? new(tenant, whole, End: null) : new(tenant, [first.Event], first.Run);
    }
}
