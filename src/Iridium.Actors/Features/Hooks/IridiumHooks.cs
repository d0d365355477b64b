using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Events;
using Iridium.Palladium.Errors;
using Iridium.Runtime.Hooks;

namespace Iridium.Actors.Features.Hooks;

/// <summary>Why a function has not answered an ask.</summary>
/// <param name="Type">That of its exception; null if its script is not to blame.</param>
internal sealed record AskFailure(string? Type, string Message, string Traceback = "")
{
    /// <summary>Whether the deadline has passed without an outcome.</summary>
    public bool IsLate { get; init; }
}

/// <summary>Asks the hooks of one tenant. It returns by the deadline, and leaves the rest to the background.</summary>
internal sealed class IridiumHooks(string name, ClientContext context)
{
    private const int MaxReasonLength = 1000;

    /// <summary>
    /// The worker gets less time than several asks, so that those which it has finished are not lost.
    /// </summary>
    private static readonly TimeSpan MaxMargin = TimeSpan.FromSeconds(1);

    public async Task<IReadOnlyList<HookResult<T>>> AskAsync<T>(
        string hook,
        IReadOnlyList<HookRequest> requests,
        CancellationToken cancellationToken
    )
    {
        string type = HookRequest.Validate(hook, requests);
        HookOptions options = context.Hooks.GetValueOrDefault(type, HookOptions.Default);
        StoredEvent[] events = [.. requests.Select(request => ToEvent(hook, request))];
        if (events.Length == 0)
            return [];
        if (events.Length > 1)
            context.CheckSize("The requests are", events.Sum(one => (long)one.CalculateSize()));
        TimeSpan[] timeouts = [.. requests.Select(request => request.Timeout ?? options.Timeout)];
        TimeSpan margin = events.Length == 1 ? TimeSpan.Zero : Min(timeouts.Max(), MaxMargin);
        TimeSpan whole = Min(TimeSpan.FromTicks(timeouts.Sum(one => one.Ticks)) + margin, HookRequest.MaxTimeout);
        long began = context.Time.GetTimestamp();
        var deadline = new CancellationTokenSource(whole, context.Time);
        using CancellationTokenRegistration link = cancellationToken.Register(deadline.Cancel);
        NodeServices node;
        Tenant tenant;
        HookFunction[] functions;
        long latestDeletion;
        try
        {
            node = await context.Node.GetAsync(deadline.Token).ConfigureAwait(false);
            tenant = node.Tenants[name];
            // An erasure that is committed after this point keeps the asks out of the log.
            latestDeletion = node.Session.Store?.Database.LatestDeletion.Value ?? 0;
            HookTable table = await node.Hooks.GetAsync(tenant, deadline.Token).ConfigureAwait(false);
            functions = [.. table.Functions[type]];
            if (table.IsFrozen && functions.Length == 0)
                throw new ProgramSuspendedException("It has been moved, or is being imported.");
        }
        catch (Exception unknown) when (unknown is IridiumException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            string cause =
                unknown is IridiumException ? unknown.Message : $"They were not read within {Format(whole)}.";
            var failure = new HookFailure(deployment: null, $"The hooks of tenant {name} are unknown. {cause}");
            return Array.ConvertAll(events, _ => new HookResult<T>([], [failure]));
        }
        Array.ForEach(events, asked => asked.At = node.Clock.Now);
        Ask[] asks =
        [
            .. events.Zip(timeouts, (asked, timeout) => new Ask(asked, timeout, node.Environment.NewSecret(16))),
        ];
        string? limit = functions.Length > 0 ? FindRateLimit(tenant, asks.Length) : null;
        HookCall[] calls = Array.ConvertAll(functions, function => new HookCall(node, tenant, function, asks));
        Task ended = Task.WhenAll(
            calls.Select(call =>
                call.RunAsync(limit, () => whole - margin - context.Time.GetElapsedTime(began), deadline.Token)
            )
        );
        await ended.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var results = new HookResult<T>[asks.Length];
        var failures = new AskFailure?[asks.Length][];
        for (int index = 0; index < asks.Length; index++)
            (results[index], failures[index]) = Judge<T>(asks[index], index, calls);
        _ = RecordAsync();
        cancellationToken.ThrowIfCancellationRequested();
        return results;

        // A script that has missed the deadline has yet to report its fuel and its history.
        async Task RecordAsync()
        {
            await ended.ConfigureAwait(false);
            deadline.CancelAfter(Timeout.InfiniteTimeSpan);
            foreach (HookCall call in calls)
            {
                call.Release();
                if (call.Usage is { Calls: > 0 } used)
                    node.Asks.AddUsage(tenant, used);
            }
            if (cancellationToken.IsCancellationRequested || (calls.Length == 0 && !options.LogsWithoutFunction))
                return;
            for (int index = 0; index < asks.Length; index++)
            {
                if (node.Asks.TrySample(tenant, hasFailed: failures[index].Any(failure => failure is not null)))
                    node.Asks.Add(
                        tenant,
                        LoggedAsk.Of(asks[index], index, calls, failures[index], options, latestDeletion)
                    );
            }
        }
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static string Format(TimeSpan time) => FormattableString.Invariant($"{time.TotalMilliseconds:0.#} ms");

    private static string? FindRateLimit(Tenant tenant, int asks)
    {
        try
        {
            CallAdmission.TakeCall(tenant);
            tenant.CallRate?.Spend(asks - 1);
            return null;
        }
        catch (QuotaExceededException exceeded)
        {
            return exceeded.Message;
        }
    }

    private StoredEvent ToEvent(string hook, HookRequest request)
    {
        var published = new IridiumEvent(hook, request.Data)
        {
            Subject = request.Subject,
            Depth = 0,
            Cause = null,
        };
        return new IridiumEvents(name, context).ToStored(published, out _, isAsk: true);
    }

    /// <returns>The result of one ask, and for each call why it has failed.</returns>
    private (HookResult<T>, AskFailure?[]) Judge<T>(Ask ask, int index, HookCall[] calls)
    {
        List<HookAnswer<T>> answers = [];
        List<HookFailure> failures = [];
        AskFailure?[] causes = Array.ConvertAll(calls, Judge);
        foreach ((HookCall call, AskFailure? cause) in calls.Zip(causes))
        {
            if (cause is not null)
                failures.Add(new HookFailure(call.Function.Deployment, ReasonOf(cause)));
        }
        return (new HookResult<T>(answers, failures), causes);

        AskFailure? Judge(HookCall call)
        {
            AskOutcome? outcome = call.OutcomeOf(index);
            if (outcome is null && call.Obstacle is { } obstacle)
                return new AskFailure(Type: null, obstacle);
            string function = call.Function.Handler.Function;
            if (outcome?.Result is not { } result)
                return new AskFailure(
                    "TimeoutError",
                    $"TimeoutError: {function}() did not answer within {Format(ask.Timeout)}"
                        + (call.WaitsForWorker ? ", because its worker had not started yet" : "")
                )
                {
                    IsLate = true,
                };
            if (result.Failure != 0)
                return new AskFailure(result.Type, result.Message, result.Traceback);
            (bool hasValue, T value, string? mismatch) = HookAnswers.Read<T>(
                context.Host,
                ask.Event.Type,
                result.Value.ToByteArray()
            );
            if (hasValue)
                answers.Add(new HookAnswer<T>(call.Function.Deployment, value));
            return mismatch is null
                ? null
                : new AskFailure(HookAnswers.ErrorType, $"{HookAnswers.ErrorType}: {mismatch}");
        }

        static string ReasonOf(AskFailure cause) =>
            Excerpt.Of(
                SourceLocation.OfTraceback(cause.Traceback) is { Line: > 0 } place
                    ? $"{place}  {cause.Message}"
                    : cause.Message,
                MaxReasonLength
            );
    }
}
