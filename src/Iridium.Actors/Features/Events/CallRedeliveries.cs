using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Features.Runs;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Features.Events;

/// <summary>Starts failed timers and sends anew, from the function and arguments that their runs have kept.</summary>
/// <remarks>
/// Each gets a queued run in the program of the failed one, and a row in the inbox. That program's own function takes
/// both over as an event's handler does. The run of a send ends here, when its target has answered.
/// </remarks>
internal sealed class CallRedeliveries(SqlDatabase database, TimeSpan retention)
{
    private sealed record FailedCall(long Number, long Instance);

    private sealed record QueuedCall(long Number, long? Instance, long Key, byte[] Cause);

    /// <summary>Selects the failed runs <c>r</c> of timers and sends that a redelivery starts anew.</summary>
    public static SqlText FailedIn(RedeliveryScope scope)
    {
        SqlText events = $"SELECT e.number {EventQueries.Logged(scope.Tenant, new() { Id = scope.Event })}";
        return $"""
            FROM iridium_run r {Db.Index("iridium_run_group")}
            WHERE r.tenant = {TenantTable.IdOf(scope.Tenant)} AND r.deployment = {scope.Deployment}
                AND r.status = 'failed' AND r.call IS NOT NULL AND +r.number <= {scope.LastRun}
                {SqlText.If(scope.Since is not null, $"AND r.ended_at >= {scope.Since}")}
                {SqlText.If(scope.Subject is not null, $"AND r.subject = {scope.Subject}")}
                {SqlText.If(scope.Event is not null, $"AND r.event IN ({events})")}
                {SqlText.If(scope.Run is not null, $"AND r.number = {scope.Run}")}
            """;
    }

    /// <summary>Takes back the calls of programs that are being deleted or disabled.</summary>
    public static void Withdraw(SqlTransaction transaction, long tenant, long[] instances) =>
        transaction.Add(
            $"""
            DELETE FROM iridium_inbox WHERE tenant = {tenant} AND key IN (
                SELECT call_key FROM iridium_run {Db.Index("iridium_run_instance")}
                WHERE tenant = {Db.Hidden(tenant)} AND instance IN {instances} AND instance IS NOT NULL
                    AND {Db.Unindexed("status")} = 'queued')
            """
        );

    /// <summary>Keeps the queued calls of a program that is being replaced, so that its successor gets them.</summary>
    /// <remarks>One of them may be the request that replaces it. Meanwhile, such a run has no instance.</remarks>
    public static void KeepForSuccessor(SqlTransaction transaction, LockedProgram program) =>
        transaction.Add(
            $"""
            UPDATE iridium_run {Db.Index("iridium_run_instance")} SET instance = NULL
            WHERE tenant = {Db.Hidden(program.Tenant)} AND instance = {program.Instance} AND instance IS NOT NULL
                AND {Db.Unindexed("status")} = 'queued' AND call IS NOT NULL AND target IS NULL
            """
        );

    /// <summary>Removes the queued calls to a name, with their runs.</summary>
    public static async ValueTask DeleteQueuedAsync(SqlTransaction transaction, long tenant, string target)
    {
        List<long> runs = await transaction.QueryAsync<long>(
            $"""
            DELETE FROM iridium_inbox {Db.Index("iridium_inbox_target")}
            WHERE tenant = {tenant} AND target = {target} AND kind = 'call' RETURNING run
            """
        );
        transaction.Add($"DELETE FROM iridium_run WHERE tenant = {Db.Hidden(tenant)} AND number IN {runs.ToArray()}");
    }

    /// <summary>Queues a job's next calls.</summary>
    /// <returns>How many it has found; 0 if none is left.</returns>
    public Task<int> StepAsync(JobRecord job, RedeliveryScope scope, int limit, DateTimeOffset now) =>
        database.WriteAsync(job.Description.Tenant, "job", async transaction =>
        {
            SqlText next = $"SELECT r.number, r.instance {FailedIn(scope)} ORDER BY +r.number LIMIT {limit}";
            List<FailedCall> page = await transaction.QueryAsync<FailedCall>(next);
            if (page.Count == 0)
                return 0;
            List<LockedProgram> programs = await CatalogTable.LockAsync(transaction, page.Select(one => one.Instance));
            if (await Redeliveries.TakeStepAsync(transaction, job, scope) is not { } tenant)
                return page.Count;
            long[] numbers = [.. page.Select(one => one.Number)];
            List<long> won = await transaction.QueryAsync<long>(
                $"""
                UPDATE iridium_run SET status = 'retried' WHERE tenant = {Db.Hidden(tenant)} AND number IN {numbers}
                    AND {Db.Unindexed("status")} = 'failed' RETURNING number
                """
            );
            foreach (long number in won.Order())
                Queue(transaction, tenant, number, now);
            programs.ForEach(program => RunRepairs.Release(transaction, program.Record));
            JobTable.Count(transaction, job, JobCounts.Of([.. numbers.Select(OutcomeOf)]));
            return page.Count;

            JobOutcomeStatus? OutcomeOf(long number) =>
                won.Contains(number) ? JobOutcomeStatus.Succeeded : JobOutcomeStatus.Skipped;
        });

    /// <summary>Ends the run of a call that another program has accepted, or that has been refused for good.</summary>
    /// <returns>False if the row is gone.</returns>
    public Task<bool> CompleteAsync(InboxRow row, Failed? refusal) =>
        database.WriteAsync(row.Target.Tenant, "inbox", async transaction =>
        {
            SqlText tenant = TenantTable.IdOf(row.Target.Tenant);
            QueuedCall? run = await transaction.FindAsync<QueuedCall>(
                $"""
                SELECT number, COALESCE(instance, (SELECT p.instance FROM iridium_program p {Db.ByName}
                    WHERE p.tenant = {tenant} AND p.name = {row.Sender})) AS instance, key, cause
                FROM iridium_run WHERE tenant = {tenant} AND program = {row.Sender}
                    AND key = {ProgramRun.KeyOf(row.Key)} AND retry = 0 AND {Db.Unindexed("status")} = 'queued'
                """
            );
            // A commit also locks the program before its row in the inbox.
            long[] owners = run?.Instance is { } owner ? [owner] : [];
            List<LockedProgram> locked = await CatalogTable.LockAsync(transaction, owners);
            SqlText deletion = $"DELETE FROM iridium_inbox WHERE tenant = {tenant} AND key = {row.Key}";
            if (await transaction.ExecuteAsync(deletion) == 0 || run is null)
                return false;
            if (locked is not [{ Record: var program }])
            {
                // Its program was replaced, and has no successor.
                transaction.Add($"DELETE FROM iridium_run WHERE tenant = {tenant} AND number = {run.Number}");
                return false;
            }
            DateTimeOffset now = database.Environment.Time.GetUtcNow();
            string outcome = refusal is null ? "" : RunLog.OutcomeOfSend(refusal);
            transaction.Add(
                $"""
                UPDATE iridium_run SET status = {(refusal is null ? RunStatus.Succeeded : RunStatus.Failed)},
                    ended_at = {now}, outcome = {outcome:encoded}, call = CASE WHEN {refusal is not null} THEN call END,
                    expires_at = CASE WHEN event IS NULL THEN {RunTable.After(now, retention)} END,
                    instance = {program.Instance}
                WHERE tenant = {tenant} AND number = {run.Number}
                """
            );
            if (refusal is null)
                return true;
            ProgramFailure failure = RunLog.FailureOfSend(RunCause.Parser.ParseFrom(run.Cause).Function, outcome, now);
            var occurrence = FailureOccurrence.Of(failure, program.Origin.Version, now);
            FailureInbox.Append(transaction, program.Instance, occurrence with { Open = new OpenFailure(run.Key, 0) });
            RunRepairs.MarkFailing(transaction, $"instance = {program.Instance}");
            return true;
        });

    private void Queue(SqlTransaction transaction, long tenant, long number, DateTimeOffset now)
    {
        // Numbers repeat after an import, and the target must not take this call for an earlier one.
        string key = $"again-{database.Environment.NewAscendingId():x}-{number:x}";
        SqlText failed = $"FROM iridium_run WHERE tenant = {tenant} AND number = {number}";
        transaction.Add(
            $"""
            INSERT INTO iridium_run (tenant, deployment, program, key, status, instance, event, call_key, subject,
                target, call, started_at, cause)
            SELECT tenant, deployment, program, {ProgramRun.KeyOf(key)}, 'queued', instance, event, {key}, subject,
                target, call, {now}, cause {failed}
            """
        );
        transaction.Add(
            $"""
            INSERT INTO iridium_inbox (tenant, key, kind, target, state, due_at, awaits, arguments, run, is_redelivered)
            SELECT tenant, {key}, 'call', COALESCE(target, program), 'due', {Db.Now}, program, call, number, TRUE
            FROM iridium_run WHERE tenant = {tenant} AND program = (SELECT program {failed})
                AND key = {ProgramRun.KeyOf(key)} AND retry = 0
            """
        );
    }
}
