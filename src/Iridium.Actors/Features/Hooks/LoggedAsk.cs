using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Failures;
using Iridium.Palladium.Errors;
using Iridium.Runtime.Hooks;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Features.Hooks;

/// <summary>What one function has done for a logged ask.</summary>
/// <param name="Instance">Its history; null if none is kept.</param>
/// <param name="Failure">Null unless its script has failed.</param>
internal sealed record AskRun(
    DeploymentRecord Version,
    EventRoute Route,
    ProgramRun Run,
    PackedInstance? Instance,
    FailureOccurrence? Failure
);

/// <summary>An ask as the log gets it: an event with a finished run for each function.</summary>
/// <param name="LatestDeletion">That of the store when the ask began; see <see cref="DeletionLog"/>.</param>
internal sealed record LoggedAsk(StoredEvent Event, AskRun[] Runs, long LatestDeletion)
{
    private const int MaxMessage = 300,
        MaxTraceback = 2000;

    /// <summary>A larger request is logged without its data, or it would push the others out of the buffer.</summary>
    private const int MaxDataBytes = 256 << 10;

    /// <summary>What writing it costs, with each text at its longest.</summary>
    public long Cost { get; } =
        FairQueue.CostOf(
            rows: 2 + Runs.Sum(run => run.Failure is null ? 2 : 8),
            Event.CalculateSize() + Runs.Sum(run => run.Instance?.CalculateSize() ?? 0)
        );

    /// <param name="failures">For each call, why the application got no answer.</param>
    public static LoggedAsk Of(
        Ask ask,
        int index,
        HookCall[] calls,
        AskFailure?[] failures,
        HookOptions options,
        long latestDeletion
    )
    {
        bool hasData = options.LogsData && ask.Whole.Length <= MaxDataBytes;
        StoredEvent asked = hasData ? ask.Event.Clone() : ask.Event.ToHeader();
        if (!hasData)
            asked.Source = EventNames.EmptyAskSource;
        return new LoggedAsk(asked, [.. calls.Zip(failures, RunOf)], latestDeletion);

        // The worker is not trusted, so only shortened texts are taken from its run.
        AskRun RunOf(HookCall call, AskFailure? failure)
        {
            (DeploymentRecord version, Palladium.Code.Handler handler, _) = call.Function;
            EventRoute route = ask.Event.Route(version.Name, [handler], salt: 0).Single();
            AskOutcome? outcome = options.LogsData ? call.OutcomeOf(index) : null;
            PackedInstance? instance = outcome is { Entries: [_, ..] } ? Pack(outcome, version, asked.At) : null;
            SourceLocation place = SourceLocation.OfTraceback(failure?.Traceback ?? "");
            if (!options.LogsData && failure?.Type is { } type)
                failure = failure with { Message = type, Traceback = "" };
            var cause = new RunCause
            {
                Trigger = "Event",
                Function = handler.Function,
                Call = instance is null ? "" : Shorten(outcome!.Run?.Cause.Call),
                Input = Shorten(outcome?.Run?.Cause.Input),
                EventType = asked.Type,
                Subject = asked.Subject,
                EventId = asked.Id,
            };
            var run = new ProgramRun(ProgramRun.KeyOf(route.IdempotencyKey), cause, asked.At, OutputStart: 0)
            {
                Status = failure is null ? RunStatus.Succeeded : RunStatus.Failed,
                IsObserved = failure is not null,
                EndedAt = asked.At + call.TimeOf(index),
                OutputEnd = instance?.History.OutputEnd ?? 0,
                Outcome = Shorten(failure?.Message ?? outcome?.Run?.Outcome),
                Traceback = Excerpt.Of(failure?.Traceback ?? "", MaxTraceback),
            };
            bool isToBlame = failure is not { IsLate: true } || call.IsToBlameForDelay(index);
            FailureOccurrence? occurrence =
                failure?.Type is { } raised && isToBlame
                    ? FailureOccurrence.Of(
                        new(asked.At, "", raised, failure.Message, ""),
                        version.Version,
                        asked.At
                    ) with
                    {
                        Place = place,
                    }
                    : null;
            return new AskRun(version, route, run, instance, occurrence);
        }
    }

    private static string Shorten(string? text) => Excerpt.Of(text ?? "", MaxMessage).AsStored();

    private static PackedInstance? Pack(AskOutcome outcome, DeploymentRecord version, DateTimeOffset at)
    {
        var packed = PackedInstance.Of(version.Template, at);
        packed.Fuel = Math.Max(0, outcome.Fuel);
        foreach (byte[] entry in outcome.Entries)
            packed.Add(new StoredEntry(0, at, entry));
        foreach (OutputChunk chunk in outcome.Output)
            packed.Add(chunk with { Timestamp = at });
        return packed.CalculateSize() <= PackedInstance.MaxBytes ? packed : null;
    }
}
