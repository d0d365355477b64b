using System.Globalization;
using System.Text;
using Iridium.Actors.Client;
using Iridium.Runtime.Debugger;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Features.Runs;

/// <summary>Reads what a run has done from its program's history, which a worker replays.</summary>
internal sealed class RunStepReader(IridiumClient client)
{
    /// <summary>How far back the timeline is searched. An instance that many runs share can have a long one.</summary>
    private const int MaxEntries = 5000;

    /// <summary>Bounds the list of a run that makes its calls in a loop.</summary>
    public const int MaxSteps = 200;

    /// <summary>In characters.</summary>
    private const int MaxOutput = 4000;

    /// <inheritdoc cref="IIridiumAdmin.ListRunStepsAsync"/>
    public async Task<IReadOnlyList<RunStep>> ReadAsync(long number, CancellationToken cancellationToken)
    {
        ListedRun listed = await client.Runs.FindAsync(number, cancellationToken).ConfigureAwait(false)
            ?? throw new CallNotFoundException($"There is no run {number}. Old runs are removed with their events.");
        if (!listed.Run.HasStarted)
            return [];
        ProgramHandle program = client.GetProgram(new ProgramId(client.Tenant, listed.Program));
        try
        {
            HistoryHandle history = await program.OpenHistoryAsync(cancellationToken).ConfigureAwait(false);
            List<RunStep> steps = await Task.Run(
                    () => Read(history, listed.Run.Key, cancellationToken),
                    cancellationToken
                )
                .ConfigureAwait(false);
            // Without the run in its history, the program can be a successor, whose output is not the run's.
            if (
                steps.Count > 0
                && await ReadOutputAsync(program, listed.Run, cancellationToken).ConfigureAwait(false) is [_, ..] output
            )
                steps.Add(new RunStep { Kind = RunStepKind.Output, Text = output });
            return steps;
        }
        catch (ProgramNotFoundException)
        {
            return [];
        }
    }

    private async Task<string> ReadOutputAsync(
        ProgramHandle program,
        ProgramRun run,
        CancellationToken cancellationToken
    )
    {
        long end = Math.Min(run.OutputEnd ?? long.MaxValue, run.OutputStart + MaxOutput);
        var text = new StringBuilder();
        var output = new OutputSubscriber(program.Id, client.Context) { ReadsOnlyStore = true };
        IAsyncEnumerable<OutputChunk> chunks = output.ReadAsync(run.OutputStart, cancellationToken);
        await foreach (OutputChunk chunk in chunks.TakeWhile(chunk => chunk.Offset < end).ConfigureAwait(false))
            text.Append(chunk.Text.AsSpan(0, (int)(Math.Min(chunk.End, end) - chunk.Offset)));
        return text.ToString().TrimEnd('\n');
    }

    private List<RunStep> Read(HistoryHandle history, long key, CancellationToken cancellationToken)
    {
        string call = ProgramRun.CallOf(key);
        TimelineEntry[] entries =
        [
            .. history.GetTimeline(cancellationToken).Take(MaxEntries).Where(one => one.Call == call),
        ];
        if (Array.Find(entries, entry => !entry.IsStep) is not { } latest)
            return [];
        IEnumerable<(long Position, RunStep Step)> lines = history
            .ReadLines(key, latest.Start, latest.End, cancellationToken)
            .Select(line => (line.Position, Describe(line)));
        IEnumerable<(long Position, RunStep Step)> calls = entries
            .Where(entry => entry.IsStep)
            .Reverse()
            .Take(MaxSteps)
            .Select(entry => (entry.Start, Describe(entry)));
        return [.. calls.Concat(lines).OrderBy(one => one.Position).Select(one => one.Step)];
    }

    private static RunStep Describe(TakenLine line) =>
        new()
        {
            Kind = RunStepKind.Line,
            Text = line.Text,
            Location = new SourceLocation(line.File, line.Line),
        };

    private static string Describe(DateTimeOffset due, DateTimeOffset now) =>
        due.ToString(
            due.Year == now.Year ? "d MMMM, HH:mm 'UTC'" : "d MMMM yyyy, HH:mm 'UTC'",
            CultureInfo.InvariantCulture
        );

    private RunStep Describe(TimelineEntry entry) =>
        new()
        {
            Kind =
                entry.Kind == TimelineEntryKind.Wait ? RunStepKind.Wait
                : client.HostFunctions.IsReadOnly(entry.Name) ? RunStepKind.Read
                : RunStepKind.Effect,
            Text = entry switch
            {
                { DueAt: { } due } => $"Set a timer for {Describe(due, entry.Time)}",
                { HasArguments: true } => $"{entry.Name}({entry.Arguments})",
                _ => entry.Name,
            },
            Time = entry.Time,
            DueAt = entry.DueAt,
            IsPending = entry.End is null,
            Result = entry.Result,
            Error = entry.Failure?.Message,
        };
}
