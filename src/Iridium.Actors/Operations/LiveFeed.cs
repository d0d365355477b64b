using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text.Json;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Node;
using Iridium.Actors.Protocol;
using Iridium.Actors.Tenants;
using Iridium.Palladium;

namespace Iridium.Actors.Operations;

/// <summary>The outcome of one evaluation, which all followers of its expression share.</summary>
/// <param name="Hash">The same for equal outcomes, so that a follower need not keep the one that it has seen.</param>
/// <param name="Result">Null if the evaluation has failed.</param>
/// <param name="Json">One line of UTF-8. Parsed, it could take ten times as much memory.</param>
/// <param name="Error">Why there is no <paramref name="Json"/>; otherwise null.</param>
internal sealed record LiveValue(UInt128 Hash, Returned? Result, byte[] Json, Exception? Error = null)
{
    /// <summary>The <see cref="Json"/> as followers over HTTP get it. The first of them makes it.</summary>
    public byte[]? Frame { get; set; }

    /// <summary>The memory that it takes. An error can quote any value, and so can its traceback.</summary>
    public long Bytes =>
        (Result?.Value.Length ?? 0)
        + Error switch
        {
            null => 2L * Json.Length,
            UncaughtException raised => 4L * (raised.Message.Length + raised.Type.Length + raised.Traceback.Length),
            LimitException limit => 4L * (limit.Message.Length + limit.Traceback.Length),
            _ => 4L * Error.Message.Length,
        };

    public static LiveValue Of(byte[] json, Returned? result) => new(XxHash128.HashToUInt128(json), result, json);

    public static LiveValue Of(Exception error) =>
        new(XxHash128.HashToUInt128(MemoryMarshal.AsBytes(error.Message.AsSpan())), null, [], error);
}

/// <summary>
/// Evaluates one expression for all its followers on this node, whenever its program may have changed. It keeps only
/// the latest outcome, and waits for no follower. An evaluation is an ordinary query, with a query's limits and costs.
/// </summary>
/// <param name="expression">Null to count the changes instead, which never activates the program.</param>
internal sealed class LiveFeed(FollowedProgram program, LiveTarget target, string? expression, ClientContext context)
    : IDisposable
{
    /// <summary>Lets a burst of changes share one evaluation, which bounds the cost of a busy program's feed.</summary>
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(100);

    /// <summary>The pause doubles while the program cannot be queried, up to 6.4 s.</summary>
    private const int MaxDoublings = 6;

    private readonly CancellationTokenSource _stopped = new();
    private readonly Lock _lock = new();
    private State _state = new(null, 0);
    private long _awaited;

    /// <param name="Covers">The changes of the <see cref="FollowedProgram.Position"/> that precede the value.</param>
    public sealed record State(LiveValue? Value, long Covers)
    {
        /// <summary>Null until the feed has ended, and then how: faulted, unless the program was deleted.</summary>
        public Task? End { get; init; }

        public TaskCompletionSource Replaced { get; init; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public State Current => Volatile.Read(ref _state);

    /// <summary>Only <see cref="LiveQueries"/> uses it, under its own lock.</summary>
    public int Followers { get; set; }

    public void Start(NodeServices node)
    {
        CancellationToken stopped = _stopped.Token;
        _ = Task.Run(() => RunAsync(node.Tenants[target.Id.Tenant], stopped), CancellationToken.None);
    }

    /// <summary>Returns the changes that a new follower's first value must cover, such as its own calls.</summary>
    public long Join()
    {
        lock (_lock)
            return _awaited = program.Position.Changes;
    }

    /// <param name="failure">Null if the program was deleted.</param>
    public void End(Exception? failure = null)
    {
        lock (_lock)
        {
            Task end = failure is null ? Task.CompletedTask : Task.FromException(failure);
            Replace(new State(_state.Value, _state.Covers) { End = end });
        }
    }

    public void Dispose()
    {
        _stopped.Cancel();
        _stopped.Dispose();
    }

    private async Task RunAsync(Tenant tenant, CancellationToken stopped)
    {
        // The feed outlives the request of its first follower.
        RequestMeter.Exempt();
        try
        {
            for (int failures = 0; Current.End is null; )
            {
                (long sequence, long changes) = program.Position;
                // One commit can wake thousands of feeds, which must not crowd out the requests of other tenants.
                bool isSettled = await context
                    .Requests.RunInBackgroundAsync(
                        tenant.Requests,
                        () => TryUpdateAsync(tenant, sequence, changes, stopped),
                        cancellationToken: stopped
                    )
                    .ConfigureAwait(false);
                failures = isSettled ? 0 : Math.Min(failures + 1, MaxDoublings);
                await Task.Delay(MinPause * (1 << failures), context.Time, stopped).ConfigureAwait(false);
                if (isSettled)
                    await program.WaitAsync(covered: changes).WaitAsync(stopped).ConfigureAwait(false);
            }
        }
        catch (Exception failure)
        {
            End(stopped.IsCancellationRequested ? null : failure);
        }
        finally
        {
            tenant.Hold(-(Current.Value?.Bytes ?? 0));
        }
    }

    /// <returns>False if the outcome can differ although the program has not changed.</returns>
    private async Task<bool> TryUpdateAsync(Tenant tenant, long sequence, long changes, CancellationToken stopped)
    {
        try
        {
            LiveValue? value = expression is null
                ? LiveValue.Of(JsonSerializer.SerializeToUtf8Bytes(changes), result: null)
                : await EvaluateAsync(expression, sequence, stopped).ConfigureAwait(false);
            if (value is not null)
                Publish(tenant, value, changes);
            return value is not null;
        }
        catch (ProgramNotFoundException)
        {
            End();
            return true;
        }
        catch (Exception passing) when (IsPassing(passing))
        {
            return false;
        }
        catch (Exception failure) when (failure is PythonException or IridiumException)
        {
            Publish(tenant, LiveValue.Of(failure), changes);
            return failure is PythonException or ProgramRejectedException or ProgramEndedException;
        }
    }

    /// <summary>Returns whether a failure ends by itself, as in a failover, so that followers need not know.</summary>
    private static bool IsPassing(Exception failure) =>
        failure is IridiumTimeoutException or NodeUnavailableException or StoreUnavailableException
        || failure is QuotaExceededException { RetryAfter: not null };

    /// <returns>Null if another instance has the name. Only the store can tell which of the two was deleted.</returns>
    private async Task<LiveValue?> EvaluateAsync(string text, long sequence, CancellationToken stopped)
    {
        var query = new Query(text) { Live = new LiveMark(sequence, target.Run) };
        IResponse response = await new ProgramHandle(target.Id, context)
            .EvaluateAsync(query, target.Instance, stopped)
            .ConfigureAwait(false);
        if (response.Equals(Failed.Deleted(target.Id)))
            return null;
        // An exception's attributes are converted on demand, and would then keep megabytes that nobody has counted.
        if (response is Failed failed)
            throw (failed with { Exception = null }).ToException();
        var result = (Returned)response;
        if (Current.Value is { Result: { } previous } known && previous.Value.AsSpan().SequenceEqual(result.Value))
            return known;
        try
        {
            // Equal values can differ in their bytes, which also say which of their parts are the same object.
            var json = await context
                .ReadResultAsync<JsonElement>(target.Id.Tenant, result, stopped)
                .ConfigureAwait(false);
            return LiveValue.Of(JsonMarshal.GetRawUtf8Value(json).ToArray(), result);
        }
        catch (InvalidResultException notJson)
        {
            return new LiveValue(XxHash128.HashToUInt128(result.Value), result, [], notJson);
        }
    }

    /// <exception cref="QuotaExceededException">The tenant has no room for the value.</exception>
    private void Publish(Tenant tenant, LiveValue value, long changes)
    {
        lock (_lock)
        {
            // Followers keep the value that they have seen, which would no longer be counted if it were replaced.
            if (value.Hash == _state.Value?.Hash)
                value = _state.Value;
            long growth = value.Bytes - (_state.Value?.Bytes ?? 0);
            if (!tenant.Hold(growth) && growth > 0)
            {
                tenant.Hold(-growth);
                throw new QuotaExceededException(
                    nameof(TenantLimits.MaxMemoryBytes),
                    $"The node holds too much for tenant {tenant.Name} (MaxMemoryBytes). Follow smaller values."
                );
            }
            // The same value again wakes the followers only if one of them still waits for its first.
            if (value.Hash == _state.Value?.Hash && _awaited <= _state.Covers)
                _state = _state with { Covers = changes };
            else
                Replace(new State(value, changes) { End = _state.End });
        }
    }

    private void Replace(State next) => Interlocked.Exchange(ref _state, next).Replaced.SetResult();
}
