namespace Iridium.Actors.Store.Sql;

/// <summary>
/// The schema, as one script per version. Add a script for every change; never edit one that has been released.
/// </summary>
/// <remarks>
/// Scripts use the placeholders of <see cref="SqlDialect"/>, and semicolons only between statements. They only add,
/// because the previous release goes on using the store; <c>docs/CONTRIBUTING.md</c> has the rules.
/// </remarks>
internal static class StoreMigrations
{
    public static string[] All { get; } =
    [Version1, Version2, Version3, Version4, Version5, Version6, Version7, Version8, Version9];

    // Large values are in the last column and outside the primary key's b-tree, so that SQLite finds a row without
    // reading them.
    private const string Version1 = """
        -- Times are 100-nanosecond ticks since 1970 (UTC). Strings that programs control are bytes, because they can
        -- contain NUL.
        -- The generation changes whenever a node finds that the store has gone back in time.
        CREATE TABLE iridium_store (id TEXT NOT NULL PRIMARY KEY, revision BIGINT NOT NULL, generation BIGINT NOT NULL);
        INSERT INTO iridium_store (id, revision, generation) VALUES ({uuid}, 0, 0);

        -- The latest write transactions of each process. Its next write requires them.
        CREATE TABLE iridium_receipt (id {key}, written_at BIGINT NOT NULL);

        -- The nodes that host programs.
        CREATE TABLE iridium_node (
            id {key}, alias TEXT NOT NULL, address TEXT NOT NULL, process TEXT NOT NULL, renewed_at BIGINT NOT NULL,
            iridium_version TEXT NOT NULL, host_functions TEXT NOT NULL, is_revoked BIGINT NOT NULL DEFAULT 0);

        -- The nodes that find their cluster through the store.
        CREATE TABLE iridium_member (
            id {key}, alias TEXT NOT NULL, address TEXT NOT NULL, process TEXT NOT NULL, renewed_at BIGINT NOT NULL,
            is_admitted BIGINT NOT NULL, problem TEXT);

        -- A tenant is provisional while only an unpublished import has asked for it. recounts fences repairs of usage.
        -- moved_by is the suspension that its new deployments get.
        CREATE TABLE iridium_tenant (
            id {identity}, name {name} NOT NULL UNIQUE, is_suspended BIGINT NOT NULL DEFAULT 0,
            is_provisional BIGINT NOT NULL DEFAULT 0, recounts BIGINT NOT NULL DEFAULT 0, moved_by BIGINT,
            max_programs BIGINT, max_stored_bytes BIGINT, max_program_memory_bytes BIGINT, max_memory_bytes BIGINT,
            max_fuel_per_call BIGINT, max_fuel_per_second BIGINT, max_calls_per_second BIGINT,
            max_concurrent_host_calls BIGINT, max_concurrent_jobs BIGINT, isolation TEXT,
            sampled_calls BIGINT NOT NULL DEFAULT 0, sampled_fuel BIGINT NOT NULL DEFAULT 0,
            sampled_stored_bytes BIGINT NOT NULL DEFAULT 0, grants TEXT NOT NULL DEFAULT '');

        -- A tenant's usage is the sum of its rows. A transaction adds to a row that no other holds, or to a new one.
        CREATE TABLE iridium_usage (
            tenant BIGINT NOT NULL, slot BIGINT NOT NULL, programs BIGINT NOT NULL, calls BIGINT NOT NULL,
            fuel BIGINT NOT NULL, stored_bytes BIGINT NOT NULL, PRIMARY KEY (tenant, slot));

        -- What a tenant's usage has gained in a minute or an hour. Its sampled_ columns are the sums of all samples.
        CREATE TABLE iridium_usage_sample (
            tenant BIGINT NOT NULL, minutes BIGINT NOT NULL, ends_at BIGINT NOT NULL, calls BIGINT NOT NULL,
            fuel BIGINT NOT NULL, stored_bytes BIGINT NOT NULL, PRIMARY KEY (tenant, minutes, ends_at));
        CREATE INDEX iridium_usage_sample_age ON iridium_usage_sample (minutes, ends_at);

        CREATE TABLE iridium_blob (hash {name} NOT NULL PRIMARY KEY, data {bytes} NOT NULL);

        -- A large blob has no data of its own, but pieces that other blobs can share.
        CREATE TABLE iridium_piece (hash {name} NOT NULL PRIMARY KEY, data {bytes} NOT NULL);
        CREATE TABLE iridium_blob_piece (
            whole {name} NOT NULL, place BIGINT NOT NULL, piece {name} NOT NULL, PRIMARY KEY (whole, place));
        CREATE INDEX iridium_blob_piece_piece ON iridium_blob_piece (piece);

        -- The tenants that pay for a blob or a piece: those that hold it or refer to it.
        CREATE TABLE iridium_blob_use (
            tenant BIGINT NOT NULL, hash {name} NOT NULL, size BIGINT NOT NULL, PRIMARY KEY (tenant, hash));

        -- A row is added when a blob is stored for a deployment, and protects it for a day or until that is deleted.
        -- A released row has held_at 0, and has the sweep check the blob at once.
        CREATE TABLE iridium_blob_hold (
            hash {name} NOT NULL, held_at BIGINT NOT NULL, tenant BIGINT NOT NULL, deployment {name});
        CREATE INDEX iridium_blob_hold_owner ON iridium_blob_hold (tenant, deployment);
        CREATE INDEX iridium_blob_hold_time ON iridium_blob_hold (held_at);
        CREATE INDEX iridium_blob_hold_hash ON iridium_blob_hold (hash, tenant, held_at);

        -- While canary_percent is not 0, the keys outside the canary get stable_version. check_at is when the
        -- sweep next checks whether an old version can be pruned.
        CREATE TABLE iridium_deployment (
            tenant BIGINT NOT NULL, name {name} NOT NULL, version BIGINT NOT NULL,
            template {name} NOT NULL, image {name} NOT NULL, deployed_at BIGINT NOT NULL,
            canary_percent BIGINT NOT NULL, stable_version BIGINT NOT NULL, check_at BIGINT, unused_since BIGINT,
            suspension BIGINT, PRIMARY KEY (tenant, name, version));
        CREATE INDEX iridium_deployment_check ON iridium_deployment (check_at) WHERE check_at IS NOT NULL;
        CREATE INDEX iridium_deployment_suspension ON iridium_deployment (suspension) WHERE suspension IS NOT NULL;
        CREATE INDEX iridium_deployment_template ON iridium_deployment (template, tenant);
        CREATE INDEX iridium_deployment_image ON iridium_deployment (image, tenant);

        -- What the programs of one version have in common. A row stays as long as its version, because histories need
        -- its blobs. While deleted_by names a job, its programs are hidden and wait for that job to remove them.
        CREATE TABLE iridium_origin (
            id {identity}, tenant BIGINT NOT NULL, deployment {name} NOT NULL, version BIGINT NOT NULL,
            template {name} NOT NULL, image {name} NOT NULL, kind BIGINT NOT NULL, is_durable BIGINT NOT NULL,
            deleted_by BIGINT, UNIQUE (tenant, deployment, version, template, image, kind, is_durable));
        CREATE INDEX iridium_origin_deleted ON iridium_origin (deleted_by) WHERE deleted_by IS NOT NULL;
        CREATE INDEX iridium_origin_template ON iridium_origin (template, tenant);
        CREATE INDEX iridium_origin_image ON iridium_origin (image, tenant);

        -- The catalog. A program's size is billed_bytes, which its tenant's row includes, plus unbilled_bytes, plus its
        -- journal after billed_sequence. oldest_at is the time of the oldest history or output that the age limit can
        -- remove.
        CREATE TABLE iridium_program (
            instance {key}, tenant BIGINT NOT NULL, name {name} NOT NULL, origin BIGINT NOT NULL,
            created_at BIGINT NOT NULL,
            epoch BIGINT NOT NULL, status BIGINT NOT NULL, owner BIGINT, wake_at BIGINT, ended_at BIGINT,
            exit_code BIGINT NOT NULL, restarts BIGINT NOT NULL, calls BIGINT NOT NULL, fuel BIGINT NOT NULL,
            memory_bytes BIGINT NOT NULL, failures BIGINT NOT NULL, preferred_node TEXT,
            billed_bytes BIGINT NOT NULL, billed_sequence BIGINT NOT NULL, unbilled_bytes BIGINT NOT NULL DEFAULT 0,
            output_end BIGINT NOT NULL DEFAULT 0, oldest_at BIGINT, held_version BIGINT NOT NULL,
            proven_sequence BIGINT NOT NULL DEFAULT 0, sender BIGINT, suspension BIGINT, reserved_until BIGINT,
            unobserved_failures BIGINT NOT NULL DEFAULT 0, dismissed_failures BIGINT NOT NULL DEFAULT 0,
            waits_at {bytes}, labels {bytes}, crashes {bytes}, detail {bytes}, last_failure {bytes}, rejection {bytes});
        CREATE UNIQUE INDEX iridium_program_name ON iridium_program (tenant, name);
        CREATE INDEX iridium_program_origin ON iridium_program (origin, status, name);
        CREATE INDEX iridium_program_created ON iridium_program (tenant, created_at, origin);
        CREATE INDEX iridium_program_status ON iridium_program (tenant, status, name) WHERE status <> 6;
        CREATE INDEX iridium_program_waiting ON iridium_program (tenant, waits_at, name, origin, status)
            WHERE waits_at IS NOT NULL;
        CREATE INDEX iridium_program_failure ON iridium_program (tenant, name) WHERE last_failure IS NOT NULL;
        CREATE INDEX iridium_program_rejection ON iridium_program (origin, name) WHERE rejection IS NOT NULL;
        CREATE INDEX iridium_program_owner ON iridium_program (owner) WHERE owner IS NOT NULL;
        CREATE INDEX iridium_program_wake ON iridium_program (wake_at, instance)
            WHERE wake_at IS NOT NULL AND suspension IS NULL;
        CREATE INDEX iridium_program_tenant_wake ON iridium_program (tenant, wake_at, instance)
            WHERE wake_at IS NOT NULL AND suspension IS NULL;
        CREATE INDEX iridium_program_ended ON iridium_program (ended_at)
            WHERE ended_at IS NOT NULL AND owner IS NULL AND wake_at IS NULL AND suspension IS NULL;
        CREATE INDEX iridium_program_oldest ON iridium_program (oldest_at) WHERE oldest_at IS NOT NULL;
        CREATE UNIQUE INDEX iridium_program_sender ON iridium_program (tenant, sender) WHERE sender IS NOT NULL;
        CREATE INDEX iridium_program_suspended ON iridium_program (tenant, name) WHERE suspension IS NOT NULL;
        CREATE INDEX iridium_program_suspension ON iridium_program (suspension) WHERE suspension IS NOT NULL;

        -- The imports that have not been published. The suspension of a program, version or watch is the id of a move
        -- or an import, and the row is invisible while that id is in this table. renewed_at is 0 once it is abandoned.
        CREATE TABLE iridium_import (
            id {key}, tenant BIGINT NOT NULL UNIQUE, renewed_at BIGINT NOT NULL, steps BIGINT NOT NULL DEFAULT 0);

        -- Deleted programs whose data has not been purged yet.
        CREATE TABLE iridium_tombstone (instance {key}, tenant BIGINT NOT NULL DEFAULT 0);
        CREATE INDEX iridium_tombstone_tenant ON iridium_tombstone (tenant, instance);

        -- The owner is the tenant that sees the job, and empty for the deletion of a tenant.
        CREATE TABLE iridium_job (
            id {key}, owner {name} NOT NULL, kind BIGINT NOT NULL, tenant {name} NOT NULL, tenant_id BIGINT NOT NULL,
            deployment {name} NOT NULL, goal TEXT NOT NULL, rate BIGINT, status BIGINT NOT NULL DEFAULT 0,
            step BIGINT NOT NULL DEFAULT 0, total BIGINT NOT NULL, succeeded BIGINT NOT NULL DEFAULT 0,
            failed BIGINT NOT NULL DEFAULT 0, skipped BIGINT NOT NULL DEFAULT 0, created_at BIGINT NOT NULL,
            ended_at BIGINT, error TEXT, after_name TEXT, selected TEXT NOT NULL DEFAULT '',
            filter_text {bytes}, function {bytes}, definition {bytes});
        CREATE INDEX iridium_job_owner ON iridium_job (owner, id);
        CREATE INDEX iridium_job_running ON iridium_job (id) WHERE status = 0;
        CREATE INDEX iridium_job_ended ON iridium_job (ended_at) WHERE ended_at IS NOT NULL;

        -- The programs that a batch has selected. The status is -1 until the outcome is known. The instance is null
        -- once the batch has deleted the program.
        CREATE TABLE iridium_outcome (
            job BIGINT NOT NULL, name {name} NOT NULL, tenant BIGINT NOT NULL, instance BIGINT, status BIGINT NOT NULL,
            attempts BIGINT NOT NULL DEFAULT 0, selected_at BIGINT NOT NULL, detail {bytes}, PRIMARY KEY (job, name));
        CREATE INDEX iridium_outcome_status ON iridium_outcome (job, status, name);
        CREATE INDEX iridium_outcome_instance ON iridium_outcome (instance);
        CREATE INDEX iridium_outcome_tenant ON iridium_outcome (tenant);

        CREATE TABLE iridium_journal (
            instance BIGINT NOT NULL, sequence BIGINT NOT NULL, written_at BIGINT NOT NULL, checksum BIGINT NOT NULL,
            data {bytes} NOT NULL, PRIMARY KEY (instance, sequence));

        -- The data is Brotli-compressed if size differs from its length. bytes_before counts all history that preceded
        -- it.
        CREATE TABLE iridium_snapshot (
            instance BIGINT NOT NULL, sequence BIGINT NOT NULL, written_at BIGINT NOT NULL, checksum BIGINT NOT NULL,
            size BIGINT NOT NULL, bytes_before BIGINT NOT NULL, pinned_after BIGINT, data {bytes} NOT NULL,
            PRIMARY KEY (instance, sequence));

        CREATE TABLE iridium_output (
            instance BIGINT NOT NULL, end_offset BIGINT NOT NULL, start_offset BIGINT NOT NULL,
            written_at BIGINT NOT NULL,
            is_error BIGINT NOT NULL, checksum BIGINT NOT NULL, data {bytes} NOT NULL,
            PRIMARY KEY (instance, end_offset));

        -- sequence is that of the program's latest entry when the result was stored.
        CREATE TABLE iridium_call (
            instance BIGINT NOT NULL, key {bytes} NOT NULL, expires_at BIGINT NOT NULL, sequence BIGINT NOT NULL,
            checksum BIGINT NOT NULL, data {bytes} NOT NULL, PRIMARY KEY (instance, key));
        CREATE INDEX iridium_call_expiry ON iridium_call (expires_at);

        CREATE TABLE iridium_watch (
            key {bytes} NOT NULL PRIMARY KEY, tenant BIGINT NOT NULL, watched {name} NOT NULL, is_due BIGINT NOT NULL,
            suspension BIGINT, target {bytes} NOT NULL, function {bytes} NOT NULL, arguments {bytes} NOT NULL);
        CREATE INDEX iridium_watch_watched ON iridium_watch (tenant, watched);
        CREATE INDEX iridium_watch_target ON iridium_watch (tenant, target);
        CREATE INDEX iridium_watch_due ON iridium_watch (tenant, key) WHERE is_due = 1 AND suspension IS NULL;
        CREATE INDEX iridium_watch_suspension ON iridium_watch (suspension) WHERE suspension IS NOT NULL;

        -- Pending calls, and with kind 2 the marks of host calls that run at most once. number is that of the host
        -- call. A row is settled when its program no longer waits for it, and is then kept until purge_at.
        CREATE TABLE iridium_pending (
            instance BIGINT NOT NULL, number BIGINT NOT NULL, id {name} NOT NULL, tenant BIGINT NOT NULL,
            kind BIGINT NOT NULL, status BIGINT NOT NULL, is_settled BIGINT NOT NULL DEFAULT 0, created_at BIGINT,
            expires_at BIGINT, decided_at BIGINT, purge_at BIGINT, call_key {bytes}, function {bytes},
            decided_by {bytes}, message {bytes}, description {bytes}, arguments {bytes}, result {bytes},
            PRIMARY KEY (instance, number, id));
        CREATE INDEX iridium_pending_id ON iridium_pending (tenant, id);
        CREATE INDEX iridium_pending_open ON iridium_pending (tenant, created_at, id) WHERE status = 0;
        CREATE INDEX iridium_pending_purge ON iridium_pending (purge_at) WHERE purge_at IS NOT NULL;

        -- The failures that commits have recorded, and that have not been added to their groups yet.
        CREATE TABLE iridium_occurrence (
            id {identity}, tenant BIGINT NOT NULL, origin BIGINT NOT NULL, instance BIGINT NOT NULL,
            version BIGINT NOT NULL, failed_at BIGINT NOT NULL, times BIGINT NOT NULL, type {bytes} NOT NULL,
            place {bytes} NOT NULL, message {bytes} NOT NULL);
        CREATE INDEX iridium_occurrence_tenant ON iridium_occurrence (tenant, id);

        -- A group of failures. program and message are those of the last one.
        CREATE TABLE iridium_failure (
            number {identity}, tenant BIGINT NOT NULL, id {name} NOT NULL, deployment {name} NOT NULL,
            first_at BIGINT NOT NULL, last_at BIGINT NOT NULL, program {name} NOT NULL, type {bytes} NOT NULL,
            place {bytes} NOT NULL, message {bytes} NOT NULL, UNIQUE (tenant, id));
        CREATE INDEX iridium_failure_last ON iridium_failure (last_at);

        CREATE TABLE iridium_failure_count (
            failure BIGINT NOT NULL, ends_at BIGINT NOT NULL, minutes BIGINT NOT NULL, version BIGINT NOT NULL,
            tenant BIGINT NOT NULL, times BIGINT NOT NULL, PRIMARY KEY (failure, ends_at, minutes, version));
        CREATE INDEX iridium_failure_count_age ON iridium_failure_count (minutes, ends_at, tenant);

        -- The name is the program's, so that the index is in the order of a list.
        CREATE TABLE iridium_label (
            instance BIGINT NOT NULL, key {bytes} NOT NULL, value {bytes} NOT NULL, tenant BIGINT NOT NULL,
            name {name} NOT NULL, PRIMARY KEY (instance, key, value));
        CREATE INDEX iridium_label_value ON iridium_label (tenant, key, value, name, instance);

        -- The tenant is a name, because a revoked token outlives its tenant.
        CREATE TABLE iridium_token (
            id {name} NOT NULL PRIMARY KEY, name TEXT NOT NULL, roles BIGINT NOT NULL, tenant {name},
            created_at BIGINT NOT NULL,
            expires_at BIGINT, is_revoked BIGINT NOT NULL, secret_hash {bytes} NOT NULL);
        CREATE INDEX iridium_token_tenant ON iridium_token (tenant) WHERE tenant IS NOT NULL;

        -- The ciphertext is encrypted with the key of a node's configuration that has the id key_id.
        CREATE TABLE iridium_secret (
            tenant BIGINT NOT NULL, name {name} NOT NULL, host TEXT NOT NULL, header TEXT NOT NULL,
            updated_at BIGINT NOT NULL, key_id BIGINT NOT NULL, ciphertext {bytes} NOT NULL,
            PRIMARY KEY (tenant, name));
        """;

    private const string Version2 = """
        -- The latest deletion of each name. The subject is a hash of that name. The tenant is a name, because a request
        -- can outlive its tenant.
        CREATE TABLE iridium_deletion (
            tenant {name} NOT NULL, subject BIGINT NOT NULL, number BIGINT NOT NULL, is_replacement BIGINT NOT NULL,
            PRIMARY KEY (tenant, subject));
        CREATE INDEX iridium_deletion_number ON iridium_deletion (number);

        -- The number of the tenant's latest deletion whose row has expired.
        ALTER TABLE iridium_tenant ADD COLUMN expired_deletion BIGINT NOT NULL DEFAULT 0;

        -- The number of the latest deletion of the program's name before it was created.
        ALTER TABLE iridium_program ADD COLUMN previous_deletion BIGINT NOT NULL DEFAULT 0;
        """;

    private const string Version3 = """
        -- One table has all nodes. A node has a lease unless is_revoked is set. uid completes its unique address, and
        -- is 0 until it is a member. unreachable has the ids of the lease holders that it cannot reach.
        DROP TABLE iridium_member;
        ALTER TABLE iridium_node DROP COLUMN process;
        ALTER TABLE iridium_node ADD COLUMN uid BIGINT NOT NULL DEFAULT 0;
        ALTER TABLE iridium_node ADD COLUMN registered_at BIGINT NOT NULL DEFAULT 0;
        ALTER TABLE iridium_node ADD COLUMN has_crashed BIGINT NOT NULL DEFAULT 0;
        ALTER TABLE iridium_node ADD COLUMN is_stopping BIGINT NOT NULL DEFAULT 0;
        ALTER TABLE iridium_node ADD COLUMN is_removed BIGINT NOT NULL DEFAULT 0;
        ALTER TABLE iridium_node ADD COLUMN unreachable TEXT NOT NULL DEFAULT '';
        ALTER TABLE iridium_node ADD COLUMN problem TEXT;
        """;

    private const string Version4 = """
        -- The tenant that each of the store's latest revisions has changed.
        CREATE TABLE iridium_revision (revision {key}, tenant {name} NOT NULL);

        -- Identifies the start() that has created the program, or is 0.
        ALTER TABLE iridium_program ADD COLUMN started_by BIGINT NOT NULL DEFAULT 0;

        -- parent is the hash of the name of the program that has started it. If that has given it no name,
        -- parent_sender is its sender id, and a tombstone with that sender takes the child with it.
        ALTER TABLE iridium_program ADD COLUMN parent BIGINT;
        ALTER TABLE iridium_program ADD COLUMN parent_sender BIGINT;
        ALTER TABLE iridium_tombstone ADD COLUMN sender BIGINT;
        CREATE INDEX iridium_program_parent ON iridium_program (tenant, parent, name) WHERE parent IS NOT NULL;
        CREATE INDEX iridium_program_parent_sender ON iridium_program (tenant, parent_sender)
            WHERE parent_sender IS NOT NULL;
        """;

    private const string Version5 = """
        -- When the sweep last found a waiting program that may have run on the version.
        ALTER TABLE iridium_deployment ADD COLUMN awaited_at BIGINT;
        """;

    private const string Version6 = """
        -- The oldest compatibility level that may use the store.
        ALTER TABLE iridium_store ADD COLUMN oldest_level BIGINT NOT NULL DEFAULT 1;
        """;

    private const string Version7 = """
        -- Has a bit for each of its template's old host functions that the program can still call.
        ALTER TABLE iridium_program ADD COLUMN old_calls BIGINT NOT NULL DEFAULT 0;
        CREATE INDEX iridium_program_old_calls ON iridium_program (origin, old_calls, status) WHERE old_calls <> 0;
        """;

    private const string Version8 = """
        -- The handlers of a version. It is null unless there are any, or its instances expire.
        ALTER TABLE iridium_deployment ADD COLUMN handlers TEXT;
        CREATE INDEX iridium_deployment_handlers ON iridium_deployment (tenant, name, version)
            WHERE handlers IS NOT NULL;

        -- The ids of recent events. The key is a hash of the source and the id. suspension is that of its import.
        CREATE TABLE iridium_event (
            tenant BIGINT NOT NULL REFERENCES iridium_tenant (id) ON DELETE CASCADE,
            key {name} NOT NULL,
            expires_at BIGINT NOT NULL,
            suspension BIGINT,
            PRIMARY KEY (tenant, key));
        CREATE INDEX iridium_event_expiry ON iridium_event (expires_at);
        CREATE INDEX iridium_event_suspension ON iridium_event (suspension) WHERE suspension IS NOT NULL;

        -- An event that one handler has yet to accept. The lane is a hash of the tenant and the deployment, and is odd
        -- while the row is held. due_at is on the database's clock. The header is the event without its data.
        CREATE TABLE iridium_delivery (
            number {identity},
            tenant BIGINT NOT NULL REFERENCES iridium_tenant (id) ON DELETE CASCADE,
            deployment {name} NOT NULL,
            target {name} NOT NULL,
            function TEXT NOT NULL,
            is_serial BIGINT NOT NULL,
            key TEXT NOT NULL,
            lane BIGINT NOT NULL,
            due_at BIGINT,
            refusals BIGINT NOT NULL DEFAULT 0,
            suspension BIGINT,
            id TEXT NOT NULL,
            reason {bytes},
            header {bytes} NOT NULL,
            event {bytes} NOT NULL);
        CREATE INDEX iridium_delivery_line ON iridium_delivery (tenant, target, number);
        CREATE INDEX iridium_delivery_tenant ON iridium_delivery (tenant, number);
        CREATE INDEX iridium_delivery_due ON iridium_delivery (lane, due_at) WHERE due_at IS NOT NULL;
        CREATE INDEX iridium_delivery_suspension ON iridium_delivery (suspension) WHERE suspension IS NOT NULL;
        """;

    private const string Version9 = """
        -- A webhook is a secret whose host is the end of its URL. Its activity is JSON of a bounded size.
        ALTER TABLE iridium_secret ADD COLUMN activity TEXT;
        CREATE INDEX iridium_secret_host ON iridium_secret (host);

        -- The rate limits that operators have set, in JSON. A row without a tenant is the whole limit.
        CREATE TABLE iridium_rate_limit (
            name {name} NOT NULL,
            tenant BIGINT REFERENCES iridium_tenant (id) ON DELETE CASCADE,
            definition TEXT NOT NULL,
            UNIQUE (name, tenant));

        -- A host call that waits for the rate limit of that name. It has an expiry once it has been summoned.
        CREATE TABLE iridium_waiting (
            id {identity},
            tenant BIGINT NOT NULL REFERENCES iridium_tenant (id) ON DELETE CASCADE,
            instance BIGINT NOT NULL,
            number BIGINT NOT NULL,
            name {name} NOT NULL,
            expires_at BIGINT,
            UNIQUE (instance, number));
        CREATE INDEX iridium_waiting_queue ON iridium_waiting (name, tenant, id) WHERE expires_at IS NULL;
        CREATE INDEX iridium_waiting_expiry ON iridium_waiting (expires_at) WHERE expires_at IS NOT NULL;

        -- The key that seals the links of all tenants, and how often each tenant has revoked its links.
        ALTER TABLE iridium_store ADD COLUMN link_key {bytes};
        ALTER TABLE iridium_tenant ADD COLUMN link_epoch BIGINT NOT NULL DEFAULT 0;

        -- The calls, events and timers of programs, as customers see them. A run that was retried has its number as its
        -- key. Until a run ends, it does not expire.
        CREATE TABLE iridium_run (
            number {identity}, tenant BIGINT NOT NULL REFERENCES iridium_tenant (id) ON DELETE CASCADE,
            deployment {name} NOT NULL, instance BIGINT NOT NULL, key BIGINT NOT NULL, status BIGINT NOT NULL,
            started_at BIGINT NOT NULL, ended_at BIGINT, expires_at BIGINT, output_start BIGINT NOT NULL,
            output_end BIGINT, cause {bytes} NOT NULL, outcome {bytes} NOT NULL, traceback {bytes} NOT NULL,
            size BIGINT NOT NULL DEFAULT 0, UNIQUE (instance, key));
        CREATE INDEX iridium_run_tenant ON iridium_run (tenant, number);
        CREATE INDEX iridium_run_deployment ON iridium_run (tenant, deployment, number);
        CREATE INDEX iridium_run_status ON iridium_run (tenant, status, number) WHERE status <> 2;
        CREATE INDEX iridium_run_expiry ON iridium_run (expires_at) WHERE expires_at IS NOT NULL;

        -- What holds an event, as in EventObstacle.
        ALTER TABLE iridium_delivery ADD COLUMN obstacle BIGINT NOT NULL DEFAULT 0;
        CREATE INDEX iridium_delivery_obstacle ON iridium_delivery (tenant, obstacle, due_at) WHERE obstacle > 0;
        """;
}
