using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Features.Events;

/// <summary>The runs of the first of some events, as far as one transaction can remove both.</summary>
/// <param name="Start">The lowest number of a run.</param>
/// <param name="End">For a single event that has more runs, the first that does not fit; otherwise null.</param>
internal sealed record RunPage(SqlText Tenant, long[] Events, long Start, long? End)
{
    public const int MaxRuns = 1000;

    /// <summary>Follows <see cref="EventLog.KeepOnlyId"/>. After a crash, the sweep deletes the other pages.</summary>
    public SqlText StaysDue => SqlText.If(!IsWhole, $", expires_at = {DateTimeOffset.UnixEpoch}");

    public bool IsWhole => Start == 0 && End is null;

    /// <summary>Selects the runs.</summary>
    public SqlText From =>
        $"""
            FROM iridium_run {Db.Index("iridium_run_event")}
            WHERE tenant = {Tenant} AND event IN {Events} {SqlText.If(Start > 0, $"AND number >= {Start}")}
                {SqlText.If(End is not null, $"AND number < {End}")}
            """;

    public static async ValueTask<RunPage> FindAsync(
        SqlTransaction transaction,
        SqlText tenant,
        long[] events,
        long start = 0
    )
    {
        SqlText logged = $"FROM iridium_event WHERE tenant = {tenant} AND number IN {events} ORDER BY number";
        SqlText data = Db.Paged($"number", StoreTable.BytesOf("iridium_event"), logged);
        if (await transaction.FindAsync<long?>($"SELECT MIN(number) FROM {data} WHERE NOT fits") is { } later)
            events = Array.FindAll(events, number => number < later);
        var all = new RunPage(tenant, events, start, End: null);
        SqlText ordered = $"{all.From} ORDER BY event, number";
        SqlText runs = Db.Paged($"event, number", StoreTable.BytesOf("iridium_run"), ordered, MaxRuns);
        List<(long Event, long Run)> surplus = await transaction.QueryAsync(
            $"SELECT event, number FROM {runs} WHERE NOT fits ORDER BY event, number LIMIT 1",
            row => (row.Long("event"), row.Long("number"))
        );
        if (surplus is not [var first])
            return all;
        long[] whole = Array.FindAll(events, number => number < first.Event);
        return whole.Length > 0 ? all with { Events = whole } : all with { Events = [first.Event], End = first.Run };
    }
}
