using Iridium.Runtime.Execution;
using Iridium.Runtime.Workers;

namespace Iridium.Simulator.World;

/// <summary>Something that a script has done outside. A call that a crash has repeated is one effect.</summary>
/// <param name="Item">The piece of work, which is in the event or the arguments of the effect's run.</param>
/// <param name="Draw">A random number of the script, which tells two starts of one event apart.</param>
internal sealed record Effect(string Tenant, string Program, string Item, string What, double Draw = 0)
{
    /// <summary>The latest commit that the calling node had made for the program. The request is no later.</summary>
    public TimeSpan RequestedBy { get; init; }

    public override string ToString() => $"{Item} {What}";
}

/// <summary>A row of <c>iridium_run</c> as one commit has left it.</summary>
/// <param name="Handler">Null unless it is the run of a handler.</param>
internal sealed record RunVersion(long Number, string Tenant, string Program, string? Handler, RunStatus Status)
{
    public required TimeSpan At { get; init; }

    public required bool HasEvent { get; init; }

    /// <summary>The id of its event, and its arguments.</summary>
    public required string Input { get; init; }

    public required string Outcome { get; init; }

    public override string ToString() => $"run {Number} of '{Program}' for {Input.Trim()} is {Status} ({Outcome})";
}

/// <summary>All effects, and every status that each run has had, also if its row has since been removed.</summary>
internal sealed class RunHistory(Simulation world)
{
    private readonly List<(ProgramId Program, TimeSpan At)> _openings = [];

    public List<Effect> Effects { get; } = [];

    public void Note(WorkerRequest request)
    {
        if (request is Step { Opening.Id: var program })
            _openings.Add((program, world.Timeline.Now));
    }

    /// <summary>Returns whether a worker has loaded a program between the start of a run and its failure.</summary>
    public bool WasRecoveredInFailedRun(ProgramId program) =>
        Read(program.Tenant)
            .Where(run => run[0].Program == program.Name)
            .Any(run =>
                _openings.Exists(opening =>
                    opening.Program == program
                    && run.Any(one => one.Status != RunStatus.Queued && one.At <= opening.At)
                    && run.Any(one => one.Status == RunStatus.Failed && one.At >= opening.At)
                )
            );

    public void Add(SimulatedNode node, Effect effect) =>
        Effects.Add(effect with { RequestedBy = world.Store.LatestCommit(node, effect.Program) });

    /// <summary>Returns the versions of each run, the oldest first.</summary>
    /// <param name="tenant">Null for all.</param>
    public RunVersion[][] Read(string? tenant = null) =>
        [
            .. world
                .Store.List(
                    $"SELECT * FROM observed_run WHERE tenant = COALESCE({tenant}, tenant) ORDER BY rowid",
                    row =>
                    {
                        RunCause cause = RunCause.Parser.ParseFrom(row.Bytes("cause"));
                        return new RunVersion(
                            row.Long("number"),
                            row.Text("tenant"),
                            row.Text("program"),
                            row.TextOrNull("handler"),
                            row.Text("status") is "raised" ? RunStatus.Failed : row.Named<RunStatus>("status")
                        )
                        {
                            At = TimeSpan.FromTicks(row.Long("at")),
                            HasEvent = row.LongOrNull("event") is not null,
                            Input = $"{cause.EventId} {cause.Input}",
                            Outcome = row.DecodedOrNull("outcome") ?? "",
                        };
                    }
                )
                .GroupBy(version => version.Number, (_, versions) => versions.ToArray()),
        ];
}
