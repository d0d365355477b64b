namespace Iridium.Benchmarks.Automations;

/// <summary>What a contender has used. CPU times are in milliseconds.</summary>
/// <param name="Cpu">That of its servers and their workers.</param>
/// <param name="DatabaseCpu">That of PostgreSQL's processes for its connections.</param>
internal sealed record Costs(double Cpu, double DatabaseCpu, double Statements, double Transactions, double Bytes)
{
    public static Costs operator -(Costs now, Costs before) =>
        new(
            now.Cpu - before.Cpu,
            now.DatabaseCpu - before.DatabaseCpu,
            now.Statements - before.Statements,
            now.Transactions - before.Transactions,
            now.Bytes - before.Bytes
        );

    /// <summary>Returns the share of one event.</summary>
    public Figure[] Describe(string name, int events) =>
        [
            Duel.Once(name, "all CPU ms", () => (Cpu + DatabaseCpu) / events),
            Duel.Once(name, "SQL CPU ms", () => DatabaseCpu / events),
            Duel.Once(name, "statements", () => Statements / events),
            Duel.Once(name, "transactions", () => Transactions / events),
            Duel.Once(name, "stored bytes", () => Bytes / events),
        ];
}
