using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Diagnostics;

/// <summary>
/// Logs who has changed what, who has reached another's data, and who was refused. It never logs credentials or the
/// arguments of calls. It is thread-safe.
/// </summary>
/// <remarks>
/// The operations record their own changes, so C#, HTTP, the dashboard and the shell leave the same entries. Every
/// change that has an effect is listed. All other entries are summarized, because a flood of them must not push the
/// changes out of a log of limited size.
/// </remarks>
internal sealed partial class AuditLog(ILogger logger, TimeProvider time) : IDisposable
{
    public const string Category = "Iridium.Audit";

    /// <summary>Callers choose the logged values, and must not fill the log with long ones.</summary>
    private const int MaxTextLength = 2000;

    private static readonly TimeSpan SummaryInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly AuditSummary _summary = new();
    private ITimer? _timer;

    /// <summary>Records a change when it has ended, even if its caller has stopped waiting by then.</summary>
    /// <param name="tenant">Null for a change to the cluster.</param>
    /// <param name="action">What is done, such as <c>delete the secret key</c>.</param>
    /// <param name="describe">Says what the result adds to that.</param>
    /// <param name="hasEffect">Says whether anything has changed; null if a success always changes something.</param>
    public async Task<T> RecordAsync<T>(
        string? tenant,
        string action,
        Task<T> change,
        Func<T, string>? describe = null,
        Predicate<T>? hasEffect = null
    )
    {
        AuditScope scope = AuditScope.Current;
        try
        {
            T result = await change.ConfigureAwait(false);
            if (hasEffect?.Invoke(result) == false)
                Summarize(scope, tenant, $"{action}: nothing has changed");
            else
                Record(scope, tenant, describe is null ? action : $"{action}: {describe(result)}");
            return result;
        }
        catch (Exception failure) when (LeavesOutcomeOpen(failure))
        {
            // The change may have been made, so a flood of other entries must not hide it.
            Record(scope, tenant, $"{action}: outcome unknown after {failure.GetType().Name}");
            throw;
        }
        catch (Exception failure)
        {
            // Its message can quote a tenant's data.
            Summarize(scope, tenant, $"{action}: failed with {failure.GetType().Name}");
            throw;
        }
    }

    /// <inheritdoc cref="RecordAsync{T}"/>
    public Task RecordAsync(string? tenant, string action, Task change)
    {
        return RecordAsync(tenant, action, WaitAsync());

        async Task<bool> WaitAsync()
        {
            await change.ConfigureAwait(false);
            return true;
        }
    }

    /// <summary>Records a change that has been made.</summary>
    public void Record(AuditScope scope, string? tenant, string outcome, LogLevel level = LogLevel.Information)
    {
        scope.IsRecorded = true;
        if (logger.IsEnabled(level))
            Write(EntryOf(scope, tenant, outcome, level));
    }

    /// <summary>Records something that can be frequent. Its repetitions within a minute are only counted.</summary>
    /// <param name="isRefusal">Whether access was denied, which makes it a warning.</param>
    public void Summarize(AuditScope scope, string? tenant, string outcome, bool isRefusal = false)
    {
        scope.IsRecorded = true;
        LogLevel level = isRefusal ? LogLevel.Warning : LogLevel.Information;
        if (!logger.IsEnabled(level))
            return;
        AuditEntry entry = EntryOf(scope, tenant, outcome, level);
        lock (_lock)
        {
            if (_timer is null)
                StartTimer();
            if (!_summary.TryList(Clean(scope.Source), entry))
                return;
        }
        Write(entry);
    }

    public bool IsEnabled(LogLevel level) => logger.IsEnabled(level);

    /// <summary>Writes the counts of the current minute.</summary>
    public void Dispose() => Flush();

    private static bool LeavesOutcomeOpen(Exception failure) =>
        failure
            is OperationCanceledException
                or IridiumTimeoutException
                or NodeUnavailableException
                or StoreUnavailableException;

    private static AuditEntry EntryOf(AuditScope scope, string? tenant, string outcome, LogLevel level) =>
        new(
            level,
            Clean(scope.Caller),
            scope.Address,
            Clean(tenant ?? "-"),
            Clean(scope.Request ?? ""),
            Clean(outcome)
        );

    /// <summary>Callers choose these values, and must not be able to forge entries with them.</summary>
    private static string Clean(string text) =>
        text.Length <= MaxTextLength && !text.Any(char.IsControl)
            ? text
            : string.Concat(text.Take(MaxTextLength).Select(letter => char.IsControl(letter) ? '?' : letter));

    private void StartTimer()
    {
        // The timer must not keep the request that has happened to start it.
        using AsyncFlowControl flow = ExecutionContext.SuppressFlow();
        _timer = time.CreateTimer(_ => Flush(), null, SummaryInterval, Timeout.InfiniteTimeSpan);
    }

    private void Flush()
    {
        AuditEntry[] counts;
        lock (_lock)
        {
            _timer?.Dispose();
            _timer = null;
            counts = _summary.Close();
        }
        Array.ForEach(counts, Write);
    }

    private void Write(AuditEntry entry)
    {
        (LogLevel level, string caller, string? address, string tenant, string request, string outcome) = entry;
        if (address is null)
            LogAction(logger, level, caller, tenant, outcome);
        else if (level == LogLevel.Warning)
            LogRefusal(logger, caller, address, tenant, request, outcome);
        else
            LogRequest(logger, level, caller, address, tenant, request, outcome);
    }

    [LoggerMessage(EventId = 1, Message = "{Caller} from {Address}, tenant {Tenant}: {Request} -> {Outcome}")]
    private static partial void LogRequest(
        ILogger logger,
        LogLevel level,
        string caller,
        string address,
        string tenant,
        string request,
        string outcome
    );

    [LoggerMessage(2, LogLevel.Warning, "Rejected {Caller} from {Address}, tenant {Tenant}: {Request} -> {Outcome}")]
    private static partial void LogRefusal(
        ILogger logger,
        string caller,
        string address,
        string tenant,
        string request,
        string outcome
    );

    [LoggerMessage(EventId = 3, Message = "{Caller}, tenant {Tenant}: {Outcome}")]
    private static partial void LogAction(ILogger logger, LogLevel level, string caller, string tenant, string outcome);
}
