-- The schema of an Iridium store on SQLite. postgresql.sql has the same tables, columns and indexes.
--
-- The key of a tenant's rows begins with the tenant. Strings that programs control are bytes, because they can contain
-- NUL. The comment above an index names the query that needs it.
-- A TIMESTAMP is an integer: 100-nanosecond ticks since 1970 (UTC), in whole microseconds. To read one, use
-- datetime(created_at / 1e7, 'unixepoch'). Large values come last, so that a row is found without reading them.
-- Where a table needs its rowid as an id, the key that begins with the tenant is a UNIQUE constraint.

-- ============================================================
-- The store and its nodes
-- ============================================================

-- The store itself. It has one row.
CREATE TABLE iridium_store (
    id TEXT NOT NULL,
    schema_version INTEGER NOT NULL,
    fingerprint TEXT,                       -- Of the first script, which release candidates edit in place.
    oldest_level INTEGER NOT NULL,          -- The oldest compatibility level that may use the store.
    revision INTEGER NOT NULL,              -- Advances with each change to a tenant's settings or deployments.
    generation INTEGER NOT NULL,            -- Changes when a node finds that the store has gone back in time.
    clock_at TIMESTAMP,                     -- How far its clock has come. See ClockCorrection.
    link_key BLOB,                          -- Seals the links of all tenants.
    has_health_handler BOOLEAN NOT NULL DEFAULT FALSE, -- Whether any node has ever had one.
    stopped_recipes TEXT NOT NULL DEFAULT '', -- The cancelled rollouts, in the form of iridium_node.recipes.
    PRIMARY KEY (id)
);
INSERT INTO iridium_store (id, schema_version, oldest_level, revision, generation)
VALUES (lower(hex(randomblob(16))), 1, 4, 0, 0);

-- The latest write transactions of each process. Its next write requires them, which detects a store that has lost any.
CREATE TABLE iridium_receipt (
    id INTEGER NOT NULL,
    written_at TIMESTAMP NOT NULL,
    PRIMARY KEY (id)
);

-- The tenant that each of the latest revisions has changed. Nodes read it to refresh their caches.
CREATE TABLE iridium_revision (
    revision INTEGER NOT NULL,
    tenant TEXT NOT NULL,
    PRIMARY KEY (revision)
);

-- The nodes. This table alone decides who is a member and who holds a lease.
CREATE TABLE iridium_node (
    id INTEGER NOT NULL,
    alias TEXT NOT NULL,
    address TEXT NOT NULL,
    uid INTEGER,                            -- Completes its unique address, once it is a member.
    registered_at TIMESTAMP NOT NULL,
    renewed_at TIMESTAMP NOT NULL,
    is_revoked BOOLEAN NOT NULL DEFAULT FALSE, -- It has no lease.
    has_crashed BOOLEAN NOT NULL DEFAULT FALSE, -- Its programs are suspected of having ended it.
    is_stopping BOOLEAN NOT NULL DEFAULT FALSE,
    is_removed BOOLEAN NOT NULL DEFAULT FALSE, -- It is no longer a member, and stops when it reads this.
    unreachable TEXT NOT NULL DEFAULT '',   -- The ids of the lease holders that it cannot reach.
    problem TEXT,                           -- Why it cannot join.
    applied_revision INTEGER,               -- It obeys every pause up to this revision of the store.
    iridium_version TEXT NOT NULL,
    level INTEGER NOT NULL DEFAULT 0,       -- Its compatibility level, which limits the messages that it gets.
    host_functions TEXT NOT NULL,
    recipes TEXT NOT NULL DEFAULT '',       -- Those of its application, each as NAME=VERSION, with slashes between.
    PRIMARY KEY (id)
);

-- The messages between a standby and another node, until their recipient has read them. Any of them may be lost.
CREATE TABLE iridium_message (
    number INTEGER PRIMARY KEY AUTOINCREMENT,
    sender INTEGER NOT NULL,                -- The id of a node.
    recipient INTEGER NOT NULL,
    party TEXT NOT NULL,                    -- Whose turn it takes: a tenant's name, or empty for the nodes' own.
    message INTEGER NOT NULL,               -- The same in all pieces of one message.
    start INTEGER NOT NULL,                 -- The offset of this piece.
    total INTEGER NOT NULL,                 -- The length of the whole.
    written_at TIMESTAMP NOT NULL,
    data BLOB NOT NULL
);
-- The poll of a node for its recent messages.
CREATE INDEX iridium_message_recipient ON iridium_message (recipient, written_at);
-- The messages that nobody has read in time.
CREATE INDEX iridium_message_age ON iridium_message (written_at);

-- ============================================================
-- Tenants
-- ============================================================

-- A tenant's settings, and the latest count of what it stores. A limit that is null has its default.
CREATE TABLE iridium_tenant (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    name TEXT UNIQUE,                       -- A deleted tenant gives up its name at once. Its id is never used again.
    deleted_by INTEGER,                     -- The job that removes its rows.
    is_importing BOOLEAN NOT NULL DEFAULT FALSE,   -- An import is writing its rows, and no reader sees them.
    is_provisional BOOLEAN NOT NULL DEFAULT FALSE, -- Only that import has asked for it.
    stamp INTEGER NOT NULL DEFAULT 0,       -- Random. It changes whenever its subscribers may have.
    is_unparking BOOLEAN NOT NULL DEFAULT FALSE,   -- A pause has ended, and some of its programs are still parked.
    max_stored_bytes INTEGER,
    max_history_bytes INTEGER,
    max_program_memory_bytes INTEGER,
    max_memory_bytes INTEGER,
    max_fuel_per_call INTEGER,
    max_fuel_per_second INTEGER,
    max_calls_per_second INTEGER,
    max_concurrent_host_calls INTEGER,
    max_concurrent_jobs INTEGER,
    isolation TEXT,
    grants TEXT NOT NULL DEFAULT '',
    link_epoch INTEGER NOT NULL DEFAULT 0,  -- Grows when it revokes its links.
    expired_deletion INTEGER NOT NULL DEFAULT 0, -- The number of its latest deletion whose row has expired.
    stored_bytes INTEGER NOT NULL DEFAULT 0, -- Code, state, results and unfinished work.
    history_bytes INTEGER NOT NULL DEFAULT 0,
    ceiling INTEGER,                        -- Far above these stored bytes, its workers get no steps.
    pruned_before TIMESTAMP,                -- The budget for history has removed the finished events before this time.
    nearly_full_at TIMESTAMP,               -- When it was last told that it is nearly full.
    recounts INTEGER NOT NULL DEFAULT 0,    -- Fences the repairs of iridium_usage.
    sampled_calls INTEGER NOT NULL DEFAULT 0, -- These three are the sums of all samples that were ever taken.
    sampled_fuel INTEGER NOT NULL DEFAULT 0,
    sampled_stored_bytes INTEGER NOT NULL DEFAULT 0,
    CHECK ((name IS NULL) = (deleted_by IS NOT NULL))
);
CREATE INDEX iridium_tenant_unparking ON iridium_tenant (id) WHERE is_unparking;

-- A tenant's usage is the sum of its rows. A transaction adds to a slot that no other holds, and so never waits.
CREATE TABLE iridium_usage (
    tenant INTEGER NOT NULL,
    deployment TEXT NOT NULL,               -- Empty for the rest. Only calls and fuel are divided by it.
    slot INTEGER NOT NULL,
    programs INTEGER NOT NULL,
    calls INTEGER NOT NULL,
    fuel INTEGER NOT NULL,
    PRIMARY KEY (tenant, deployment, slot)
);

-- What a tenant's usage has gained in a minute or an hour.
CREATE TABLE iridium_usage_sample (
    tenant INTEGER NOT NULL,
    minutes INTEGER NOT NULL,
    ends_at TIMESTAMP NOT NULL,
    calls INTEGER NOT NULL,
    fuel INTEGER NOT NULL,
    stored_bytes INTEGER NOT NULL,
    PRIMARY KEY (tenant, minutes, ends_at)
);
-- The samples that have expired.
CREATE INDEX iridium_usage_sample_age ON iridium_usage_sample (minutes, ends_at);

-- Access tokens. A request names one by its id alone, and an operator's has no tenant.
CREATE TABLE iridium_token (
    tenant TEXT,                            -- A name, because a revoked token outlives its tenant.
    id TEXT NOT NULL PRIMARY KEY,
    name TEXT NOT NULL,
    roles INTEGER NOT NULL,                 -- The flags of IridiumRoles.
    created_at TIMESTAMP NOT NULL,
    expires_at TIMESTAMP,
    state TEXT NOT NULL,                    -- If its tenant moves back, 'tenant_deleted' becomes 'active' again.
    secret_hash BLOB NOT NULL,
    import_id INTEGER,                      -- The import that has added it. If that is abandoned, it removes the row.
    changed_by INTEGER,                     -- The import that has found it 'tenant_deleted', and would put that back.
    UNIQUE (tenant, id),
    CHECK (state IN ('active', 'revoked', 'tenant_deleted'))
);

-- The credentials that nodes add to programs' HTTP requests.
CREATE TABLE iridium_secret (
    tenant INTEGER NOT NULL,
    name TEXT NOT NULL,
    host TEXT NOT NULL,                     -- The only host that receives it.
    placement TEXT NOT NULL,                -- Where it goes in a request, in JSON.
    updated_at TIMESTAMP NOT NULL,
    key_id INTEGER NOT NULL,                -- Which key of the nodes' configuration has encrypted it.
    ciphertext BLOB NOT NULL,
    import_id INTEGER,                      -- As for a token.
    PRIMARY KEY (tenant, name)
);

-- The URLs at which other services publish events.
CREATE TABLE iridium_webhook (
    tenant INTEGER NOT NULL,
    name TEXT NOT NULL,
    path TEXT NOT NULL UNIQUE,              -- The end of its URL.
    scheme TEXT NOT NULL,                   -- How a delivery is verified, in JSON.
    updated_at TIMESTAMP NOT NULL,
    key_id INTEGER,
    ciphertext BLOB,                        -- Its signing keys, if it has any, encrypted as a secret is.
    activity TEXT,                          -- Counts and the latest deliveries, in JSON of a bounded size.
    import_id INTEGER,                      -- As for a token.
    PRIMARY KEY (tenant, name)
);

-- The rate limits that operators have set. A row without a tenant limits all tenants together.
CREATE TABLE iridium_rate_limit (
    tenant INTEGER REFERENCES iridium_tenant (id) ON DELETE CASCADE,
    name TEXT NOT NULL,
    definition TEXT NOT NULL,               -- In JSON.
    import_id INTEGER,                      -- As for a token.
    UNIQUE (tenant, name)
);

-- What does not run, and why. The scope is a tenant or a deployment. The pause of an import begins as 'staging', and
-- becomes 'import' when the import is complete, or else 'abandoned'.
-- A disabled deployment has the reason 'disabling' until its instances have ended and its runs are cancelled.
CREATE TABLE iridium_pause (
    tenant INTEGER NOT NULL,
    id INTEGER NOT NULL UNIQUE,
    scope TEXT NOT NULL CHECK (scope IN ('tenant', 'deployment')),
    deployment TEXT,
    reason TEXT NOT NULL CHECK (reason IN
        ('operator', 'disabling', 'disabled', 'move', 'staging', 'import', 'abandoned')),
    renewed_at TIMESTAMP,                   -- When the node that stages an import was last alive.
    steps INTEGER NOT NULL DEFAULT 0,       -- The transactions that an import has committed.
    PRIMARY KEY (tenant, id),
    CHECK ((scope = 'deployment') = (deployment IS NOT NULL))
);

-- ============================================================
-- Code
-- ============================================================

-- Content by its SHA-256: images, templates, and the pieces of large ones. All tenants share it.
CREATE TABLE iridium_blob (
    hash TEXT NOT NULL,
    data BLOB,                              -- Null if iridium_blob_piece lists its pieces.
    PRIMARY KEY (hash)
);

-- The blobs that make up a large one. Versions that have the same packages share most of them.
CREATE TABLE iridium_blob_piece (
    whole TEXT NOT NULL,
    place INTEGER NOT NULL,
    piece TEXT NOT NULL,
    PRIMARY KEY (whole, place)
);
-- Whether a blob is still a piece of another.
CREATE INDEX iridium_blob_piece_piece ON iridium_blob_piece (piece);

-- Keeps a blob for a day, in which a version can come to refer to it. When a hold ends, the sweep checks its blob.
CREATE TABLE iridium_blob_hold (
    tenant INTEGER NOT NULL,
    kind TEXT NOT NULL CHECK (kind IN ('deployment', 'import', 'starter', 'built_in', 'table')),
    holder TEXT NOT NULL,                   -- Its name among those of that kind. BlobOwnerKind explains them.
    id INTEGER NOT NULL,                    -- Random, so that adding a hold never waits for another.
    hash TEXT NOT NULL,
    held_since TIMESTAMP,                   -- Null once it is released.
    PRIMARY KEY (tenant, kind, holder, id)
);
-- The holds that have ended.
CREATE INDEX iridium_blob_hold_time ON iridium_blob_hold (held_since, tenant);
-- Whether a blob is held.
CREATE INDEX iridium_blob_hold_hash ON iridium_blob_hold (hash, tenant, held_since);

-- The one stored draft of a deployment, which need not exist yet.
CREATE TABLE iridium_draft (
    tenant INTEGER NOT NULL,
    name TEXT NOT NULL,
    revision INTEGER NOT NULL,
    author BLOB NOT NULL,
    is_by_assistant BOOLEAN NOT NULL,
    saved_at TIMESTAMP NOT NULL,
    data BLOB NOT NULL,                     -- All of it, in JSON. The other columns repeat what a list needs.
    PRIMARY KEY (tenant, name)
);

-- The versions of deployments.
CREATE TABLE iridium_deployment (
    tenant INTEGER NOT NULL,
    name TEXT NOT NULL,
    version INTEGER NOT NULL,
    template TEXT NOT NULL,
    image TEXT NOT NULL,
    deployed_at TIMESTAMP NOT NULL,
    check_at TIMESTAMP,                     -- When the sweep next checks whether this old version can be removed.
    unused_since TIMESTAMP,
    awaited_at TIMESTAMP,                   -- When the sweep last found a waiting program that may have run on it.
    handlers TEXT,                          -- Null unless it has any, or its instances expire.
    schedules TEXT,                         -- In the latest version: how far each schedule has come, as JSON.
    occurs_at TIMESTAMP,                    -- When to try them next, on the programs' clock; null during a pause.
    stall TEXT CHECK (stall IN ('suspected', 'announced')), -- See StallSweep. A new version inherits it and the next.
    waits_since TIMESTAMP,                  -- No queued run counts as having waited from before then.
    recipe_offer INTEGER,                   -- In the latest version of a recipe's deployment: the recipe's version
                                            -- that it has, or that it has rejected.
    recipe_problem BLOB,                    -- Why the latest update has failed.
    recipe_retry_at TIMESTAMP,              -- When to try that again, unless it was rejected.
    PRIMARY KEY (tenant, name, version)
);
-- The tenants that have an earlier version of a recipe.
CREATE INDEX iridium_deployment_recipe ON iridium_deployment (name, recipe_offer) WHERE recipe_offer IS NOT NULL;
-- The deployments whose schedules are due.
CREATE INDEX iridium_deployment_occurs ON iridium_deployment (occurs_at, tenant, name) WHERE occurs_at IS NOT NULL;
-- The deployments that are stalled, or may be.
CREATE INDEX iridium_deployment_stall ON iridium_deployment (tenant, name) WHERE stall IS NOT NULL;
-- The old versions to check.
CREATE INDEX iridium_deployment_check ON iridium_deployment (check_at) WHERE check_at IS NOT NULL;
-- Whether a version refers to a blob.
CREATE INDEX iridium_deployment_template ON iridium_deployment (template, tenant);
CREATE INDEX iridium_deployment_image ON iridium_deployment (image, tenant);

-- The code that programs have in common. A row stays as long as its version, because histories need its blobs.
CREATE TABLE iridium_origin (
    tenant INTEGER NOT NULL,
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    deployment TEXT, -- Empty for code that was not deployed. A deleted deployment gives up its name.
    version INTEGER NOT NULL,
    template TEXT NOT NULL,
    image TEXT NOT NULL,
    kind TEXT NOT NULL,
    deleted_by INTEGER,                     -- The job that removes its programs, which are hidden until then.
    UNIQUE (tenant, id),
    UNIQUE (tenant, deployment, version, template, image, kind),
    CHECK (kind IN ('one_shot', 'service', 'interactive')),
    CHECK ((deployment IS NULL) = (deleted_by IS NOT NULL))
);
-- Whether a program's history can refer to a blob.
CREATE INDEX iridium_origin_template ON iridium_origin (template, tenant);
CREATE INDEX iridium_origin_image ON iridium_origin (image, tenant);

-- ============================================================
-- Programs
-- ============================================================

-- The catalog of named programs. An ordinary commit locks its row and does not change it: it only adds rows to the
-- journal, the results and the output. The row is written at checkpoints, such as an activation or a passivation.
CREATE TABLE iridium_program (
    -- Identity
    tenant INTEGER NOT NULL,
    name TEXT NOT NULL,
    instance INTEGER PRIMARY KEY,           -- Distinguishes it from earlier and later programs of its name.
    origin INTEGER NOT NULL,
    created_at TIMESTAMP NOT NULL,
    previous_deletion INTEGER NOT NULL DEFAULT 0, -- The latest deletion of its name. It runs no older request.
    sender INTEGER,                         -- The id under which it sent messages before it was imported.
    started_by INTEGER,                     -- Identifies the start() that has created it.
    parent INTEGER,                         -- The hash of the name of the program that has started it.
    parent_sender INTEGER,                  -- That program's sender id, if this one is deleted with it.

    -- Placement
    epoch INTEGER NOT NULL,                 -- The fencing token of its latest activation.
    status TEXT NOT NULL,                   -- It is 'running' while in memory, whatever it does there.
    owner INTEGER,                          -- The node that has it in memory.
    preferred_node TEXT,
    wake_at TIMESTAMP,                      -- When it is due.
    is_parked BOOLEAN NOT NULL DEFAULT FALSE, -- It is due, but an operator's pause holds it, so no poll reads it.
    reserved_until TIMESTAMP,               -- A restore keeps it inactive until then.
    ended_at TIMESTAMP,

    -- Journal and output
    -- An entry that was written, so that the loss of the last ones is noticed. Results and output prove later ones.
    proven_sequence INTEGER NOT NULL DEFAULT 0,
    history_end INTEGER NOT NULL DEFAULT 0, -- The oldest snapshot that recovery or a waiting call needs.
    output_end INTEGER NOT NULL DEFAULT 0,  -- Its output has reached this offset, even if no chunk is left.
    oldest_at TIMESTAMP,                    -- The time of the oldest entry or output that the age limit can remove.

    -- What lists show without activating it
    exit_code INTEGER NOT NULL DEFAULT 0,
    restarts INTEGER NOT NULL DEFAULT 0,
    calls INTEGER NOT NULL DEFAULT 0,
    fuel INTEGER NOT NULL DEFAULT 0,
    memory_bytes INTEGER NOT NULL DEFAULT 0,
    failures INTEGER NOT NULL DEFAULT 0,
    held_version INTEGER NOT NULL DEFAULT 0, -- It is upgraded only to versions after this one.
    old_calls INTEGER NOT NULL DEFAULT 0,   -- The set of its template's old host functions that it can still call.
    waits_at BLOB,                          -- The file and line.
    labels BLOB,
    crashes BLOB,
    detail BLOB,                            -- Why it cannot run.
    tasks BLOB,                             -- What its tasks wait for, in JSON.
    last_failure BLOB,
    rejection BLOB,                         -- Why it has rejected held_version.
    closure BLOB,                           -- A Closure in JSON. It takes no commit until that is finished.
    UNIQUE (tenant, name),
    CHECK (status IN ('running', 'idle', 'waiting', 'failing', 'stalled', 'faulted', 'completed',
        'failed', 'terminated', 'lost'))
);
-- Lists and counts by deployment and version.
CREATE INDEX iridium_program_origin ON iridium_program (origin, status, name, old_calls);
-- Lists in the order of time. The condition is always true. It keeps PostgreSQL from choosing the index for a search by
-- name, as it would when packing leaves the table nearly empty.
CREATE INDEX iridium_program_created ON iridium_program (tenant, created_at, origin) WHERE origin <> 0;
-- Lists by status, and the stalled programs of all tenants. An idle program is usually in no index from here on.
CREATE INDEX iridium_program_status ON iridium_program (status, tenant, name) WHERE status <> 'idle';
-- Lists and counts by the line at which programs wait.
CREATE INDEX iridium_program_waiting ON iridium_program (tenant, waits_at, name, origin, status)
    WHERE waits_at IS NOT NULL;
-- The programs that have had a failure.
CREATE INDEX iridium_program_failure ON iridium_program (tenant, name) WHERE last_failure IS NOT NULL;
-- The programs that have rejected an upgrade.
CREATE INDEX iridium_program_rejection ON iridium_program (origin, name) WHERE rejection IS NOT NULL;
-- A program's children.
CREATE INDEX iridium_program_parent ON iridium_program (tenant, parent, name) WHERE parent IS NOT NULL;
-- The children to delete with a program.
CREATE INDEX iridium_program_parent_sender ON iridium_program (tenant, parent_sender) WHERE parent_sender IS NOT NULL;
-- An imported program by its sender id.
CREATE UNIQUE INDEX iridium_program_sender ON iridium_program (tenant, sender) WHERE sender IS NOT NULL;
-- The programs of a node that has lost its lease.
CREATE INDEX iridium_program_owner ON iridium_program (owner) WHERE owner IS NOT NULL;
-- The programs that are due: of all tenants, and during a backlog of each tenant in turn.
CREATE INDEX iridium_program_wake ON iridium_program (wake_at, instance)
    WHERE wake_at IS NOT NULL AND NOT is_parked;
CREATE INDEX iridium_program_tenant_wake ON iridium_program (tenant, is_parked, wake_at, instance)
    WHERE wake_at IS NOT NULL;
-- The ended programs, and the histories, that have passed their age limits.
CREATE INDEX iridium_program_ended ON iridium_program (ended_at)
    WHERE ended_at IS NOT NULL AND owner IS NULL AND wake_at IS NULL;
CREATE INDEX iridium_program_oldest ON iridium_program (oldest_at) WHERE oldest_at IS NOT NULL;
-- The programs whose closures are unfinished.
CREATE INDEX iridium_program_closure ON iridium_program (tenant, name) WHERE closure IS NOT NULL;

-- What programs have received, one entry for each commit. Recovery replays the entries after the latest snapshot.
CREATE TABLE iridium_journal (
    tenant INTEGER NOT NULL,
    instance INTEGER NOT NULL,
    sequence INTEGER NOT NULL,
    written_at TIMESTAMP NOT NULL,
    checksum INTEGER NOT NULL,
    data BLOB NOT NULL,
    PRIMARY KEY (tenant, instance, sequence)
);

-- A program's state after the journal entry of the same sequence number.
CREATE TABLE iridium_snapshot (
    tenant INTEGER NOT NULL,
    instance INTEGER NOT NULL,
    sequence INTEGER NOT NULL,
    written_at TIMESTAMP NOT NULL,
    checksum INTEGER NOT NULL,
    size INTEGER NOT NULL,                  -- Before compression. Data that is shorter is compressed with Brotli.
    bytes_before INTEGER NOT NULL,          -- The size of all entries and snapshots that have preceded it.
    pinned_after INTEGER,                   -- The history from that snapshot to this one shows a failure or an upgrade.
    data BLOB NOT NULL,
    PRIMARY KEY (tenant, instance, sequence)
);

-- The pages of a program's latest commit that its closure writes.
CREATE TABLE iridium_surplus (
    tenant INTEGER NOT NULL,
    instance INTEGER NOT NULL,
    data BLOB NOT NULL,
    PRIMARY KEY (tenant, instance)
);

-- What programs have printed.
CREATE TABLE iridium_output (
    tenant INTEGER NOT NULL,
    instance INTEGER NOT NULL,
    end_offset INTEGER NOT NULL,
    start_offset INTEGER NOT NULL,
    sequence INTEGER NOT NULL,              -- The program's latest entry when the chunk was stored.
    written_at TIMESTAMP NOT NULL,
    is_error BOOLEAN NOT NULL,
    checksum INTEGER NOT NULL,
    data BLOB NOT NULL,
    PRIMARY KEY (tenant, instance, end_offset)
);

-- The results of calls, by idempotency key or call id.
CREATE TABLE iridium_call (
    tenant INTEGER NOT NULL,
    instance INTEGER NOT NULL,
    key BLOB NOT NULL,
    expires_at TIMESTAMP NOT NULL,
    sequence INTEGER NOT NULL,              -- The program's latest entry when the result was stored.
    handled_at TIMESTAMP,                   -- When its event was handled. Only such a result is history.
    checksum INTEGER NOT NULL,
    data BLOB NOT NULL,
    PRIMARY KEY (tenant, instance, key)
);
-- The results that have expired.
CREATE INDEX iridium_call_expiry ON iridium_call (expires_at);
-- The latest entry that a result proves. The condition keeps the planner from choosing it for a search by key.
CREATE INDEX iridium_call_sequence ON iridium_call (tenant, instance, sequence) WHERE sequence > 0;

-- The stages of host calls that must survive a crash: the wait for an approval, the start of a function that runs at
-- most once, and the wait for a callback. One call can have all three.
CREATE TABLE iridium_pending (
    tenant INTEGER NOT NULL,
    instance INTEGER NOT NULL,
    number INTEGER NOT NULL,                -- The host call's number in its program.
    id TEXT NOT NULL,
    kind TEXT NOT NULL,
    status TEXT,                            -- The decision. A start needs none.
    is_settled BOOLEAN NOT NULL DEFAULT FALSE, -- The program no longer waits for it.
    created_at TIMESTAMP,
    expires_at TIMESTAMP,
    decided_at TIMESTAMP,
    purge_at TIMESTAMP,
    call_key BLOB,
    function BLOB,
    decided_by BLOB,
    message BLOB,
    description BLOB,
    arguments BLOB,
    result BLOB,
    PRIMARY KEY (tenant, instance, number, id),
    CHECK (kind IN ('approval', 'start', 'callback')),
    CHECK (status IN ('pending', 'completed', 'failed', 'expired', 'cancelled')),
    CHECK ((status IS NULL) = (kind = 'start'))
);
-- The call that a decision names.
CREATE INDEX iridium_pending_id ON iridium_pending (id, tenant);
-- The calls that wait for a decision.
CREATE INDEX iridium_pending_open ON iridium_pending (tenant, created_at, id) WHERE status = 'pending';
-- The rows that have expired.
CREATE INDEX iridium_pending_purge ON iridium_pending (purge_at) WHERE purge_at IS NOT NULL;

-- The terms by which programs are found: their labels, and the groups in which they have failed.
CREATE TABLE iridium_label (
    tenant INTEGER NOT NULL,
    instance INTEGER NOT NULL,
    kind TEXT NOT NULL CHECK (kind IN ('label', 'failure_group')),
    term BLOB NOT NULL,                     -- What a search gives: key=value, or the group's id.
    name TEXT NOT NULL,                     -- The program's, so that the index is in the order of a list.
    PRIMARY KEY (tenant, instance, kind, term)
);
-- Lists by label or by group.
CREATE INDEX iridium_label_term ON iridium_label (term, kind, tenant, name, instance);

-- Deleted programs whose rows in other tables have not been purged yet.
CREATE TABLE iridium_tombstone (
    tenant INTEGER NOT NULL,
    instance INTEGER NOT NULL UNIQUE,
    sender INTEGER,                         -- The programs that have this parent_sender are deleted too.
    PRIMARY KEY (tenant, instance)
);

-- The latest deletion of each name, which keeps a repeated request from running again in a successor.
CREATE TABLE iridium_deletion (
    tenant TEXT NOT NULL,                   -- A name, because a request can outlive its tenant.
    subject INTEGER NOT NULL,               -- Identifies what was deleted without naming it. See DeletionScope.
    scope TEXT NOT NULL CHECK (scope IN ('program', 'deployment', 'tenant', 'unlisted')),
    number INTEGER NOT NULL,                -- Its place among all deletions.
    is_replacement BOOLEAN NOT NULL,        -- The program had ended, and only made room for start().
    PRIMARY KEY (tenant, subject, scope)
);
-- The latest deletion, and those that have expired.
CREATE INDEX iridium_deletion_number ON iridium_deletion (number);

-- ============================================================
-- Failures
-- ============================================================

-- The failures that commits have recorded, and that have not been added to their groups yet.
CREATE TABLE iridium_occurrence (
    tenant INTEGER NOT NULL,
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    origin INTEGER NOT NULL,
    instance INTEGER NOT NULL,
    version INTEGER NOT NULL,
    failed_at TIMESTAMP NOT NULL,
    times INTEGER NOT NULL,
    run INTEGER,                            -- The key of its run, if that is an open failure.
    depth INTEGER,                          -- How many events in a row have caused that one.
    type BLOB NOT NULL,
    place BLOB NOT NULL,
    message BLOB NOT NULL,
    UNIQUE (tenant, id)
);

-- The groups of failures that have the same deployment, type and place.
CREATE TABLE iridium_failure (
    tenant INTEGER NOT NULL,
    number INTEGER PRIMARY KEY AUTOINCREMENT,
    id TEXT,                                -- A deleted group gives up its id, and stays until its counts are purged.
    is_deleted BOOLEAN NOT NULL DEFAULT FALSE,
    deployment TEXT NOT NULL,
    first_at TIMESTAMP NOT NULL,
    last_at TIMESTAMP NOT NULL,
    health TEXT NOT NULL DEFAULT 'closed' CHECK (health IN ('closed', 'opened', 'announced')), -- See HealthSweep.
    open_event INTEGER,                     -- An event that waits because top-level code has failed.
    ask_version INTEGER,                    -- The version on which an ask has last failed in this way.
    depth INTEGER,                          -- That of the failure which has opened it.
    program TEXT NOT NULL,                  -- That of the last failure, as is the message.
    type BLOB NOT NULL,
    place BLOB NOT NULL,
    message BLOB NOT NULL,
    UNIQUE (tenant, number),
    UNIQUE (tenant, id),
    CHECK ((id IS NULL) = is_deleted)
);
-- The groups that have open failures, and those that have expired.
CREATE INDEX iridium_failure_last ON iridium_failure (health, last_at);

-- How often a group's failure has occurred in a minute or an hour.
CREATE TABLE iridium_failure_count (
    tenant INTEGER NOT NULL,
    failure INTEGER NOT NULL,
    ends_at TIMESTAMP NOT NULL,
    minutes INTEGER NOT NULL,
    version INTEGER NOT NULL,
    times INTEGER NOT NULL,
    PRIMARY KEY (tenant, failure, ends_at, minutes, version)
);
-- The minutes to merge, and the hours that have expired.
CREATE INDEX iridium_failure_count_age ON iridium_failure_count (minutes, ends_at, tenant);

-- ============================================================
-- Jobs
-- ============================================================

-- Work on many programs: upgrades, deletions, batches, and rollouts of recipes.
CREATE TABLE iridium_job (
    tenant TEXT NOT NULL,                   -- A name, because the deletion of a tenant outlives it; * for a rollout.
    id INTEGER NOT NULL UNIQUE,
    tenant_id INTEGER,                      -- The tenant whose rows a deletion or a batch changes.
    kind TEXT NOT NULL,
    deployment TEXT,
    goal TEXT NOT NULL,                     -- Distinguishes it from other jobs of its kind and deployment.
    idempotency_key TEXT,                   -- A hash.
    rate INTEGER,
    status TEXT NOT NULL DEFAULT 'running',
    is_erased BOOLEAN NOT NULL DEFAULT FALSE, -- Its deployment was deleted, so it keeps nothing about the programs.
    is_dropped BOOLEAN NOT NULL DEFAULT FALSE, -- Newer jobs have displaced it. It stays until its outcomes are purged.
    step INTEGER NOT NULL DEFAULT 0,        -- The steps that were recorded. Of two nodes that take one, one records it.
    total INTEGER NOT NULL,
    succeeded INTEGER NOT NULL DEFAULT 0,
    failed INTEGER NOT NULL DEFAULT 0,
    skipped INTEGER NOT NULL DEFAULT 0,
    cancelled_events INTEGER NOT NULL DEFAULT 0, -- Those that were waiting for what it has deleted.
    created_at TIMESTAMP NOT NULL,
    ended_at TIMESTAMP,
    error TEXT,
    after_name TEXT,                        -- How far it has read the catalog.
    selected TEXT NOT NULL DEFAULT '',      -- The instances, or a rollout's tenants, for its next step.
    filter_text BLOB,
    function BLOB,
    definition BLOB,
    PRIMARY KEY (tenant, id),
    CHECK (kind IN ('upgrade', 'delete_deployment', 'delete_tenant', 'call', 'retry', 'dismiss',
        'cancel', 'resume', 'terminate', 'delete', 'redeliver', 'roll_out')),
    CHECK (status IN ('running', 'completed', 'failed', 'cancelled'))
);
-- The jobs that run, and those to remove.
CREATE INDEX iridium_job_ended ON iridium_job (is_dropped, ended_at);

-- The programs that a batch has selected, and what it has done to each.
CREATE TABLE iridium_outcome (
    tenant INTEGER NOT NULL,
    job INTEGER NOT NULL,
    name TEXT NOT NULL,
    instance INTEGER,                       -- Null once the batch has deleted the program.
    status TEXT NOT NULL,
    attempts INTEGER NOT NULL DEFAULT 0,
    selected_at TIMESTAMP NOT NULL,
    detail BLOB,
    PRIMARY KEY (tenant, job, name),
    CHECK (status IN ('selected', 'succeeded', 'failed', 'skipped'))
);
-- A batch's next programs, and its outcomes by status.
CREATE INDEX iridium_outcome_status ON iridium_outcome (tenant, job, status, name);
-- The outcomes to delete with a program.
CREATE INDEX iridium_outcome_instance ON iridium_outcome (instance, tenant);

-- ============================================================
-- Events, runs and the inbox
-- ============================================================

-- The log. Each event is stored once, whether or not anything subscribes. When it is removed, the columns from id on
-- become null, and the hashes recognize a repetition until the row expires.
CREATE TABLE iridium_event (
    tenant INTEGER NOT NULL,
    number INTEGER PRIMARY KEY AUTOINCREMENT,
    id_hash INTEGER NOT NULL,
    source_hash INTEGER NOT NULL,           -- Of the source and the id.
    content_hash INTEGER NOT NULL,          -- Of the type, the subject and the addressee.
    webhook TEXT,                           -- The webhook that has received it. Each has its own limit of ids.
    published_at TIMESTAMP NOT NULL,
    expires_at TIMESTAMP,                   -- When the sweep next looks at it.
    id TEXT,
    type TEXT,
    source TEXT,
    subject TEXT,
    addressee TEXT,                         -- The only deployment that gets it.
    happened_at TIMESTAMP,                  -- The time that its publisher has given it.
    data BLOB,                              -- The whole event, as a StoredEvent of journal.proto.
    UNIQUE (tenant, number),
    UNIQUE (tenant, id_hash, source_hash)
);
-- A tenant's log in its order, and its oldest history.
CREATE INDEX iridium_event_log ON iridium_event (tenant, published_at, number) WHERE data IS NOT NULL;
-- The asks of hooks among those.
CREATE INDEX iridium_event_ask ON iridium_event (tenant, published_at, number) WHERE data IS NOT NULL AND webhook = '/';
-- The events of a subject.
CREATE INDEX iridium_event_subject ON iridium_event (tenant, subject, published_at, number) WHERE subject IS NOT NULL;
-- The events and the ids that have passed their age limits.
CREATE INDEX iridium_event_expiry ON iridium_event (expires_at);

-- The events that do not have all their runs yet. See EventFanout.
CREATE TABLE iridium_fanout (
    tenant INTEGER NOT NULL,
    event INTEGER NOT NULL,
    routed_to TEXT NOT NULL,                -- The deployments up to this name have theirs.
    PRIMARY KEY (tenant, event)
);

-- What has become of an event at one handler, or of a call, a timer or a send. A handler's run exists from the
-- publication, and is removed with the event, as are its timers and sends. Any other run is removed with its program,
-- or when it expires.
CREATE TABLE iridium_run (
    tenant INTEGER NOT NULL,
    number INTEGER PRIMARY KEY AUTOINCREMENT,
    deployment TEXT NOT NULL,
    program TEXT NOT NULL,
    key INTEGER NOT NULL,                   -- A hash that identifies its call within the program.
    retry INTEGER NOT NULL DEFAULT 0,       -- Which retry of that call has replaced it, from 1; 0 for the latest run.
    -- 'failed' is an open failure. 'raised' is listed as failed too, but its caller has received the exception.
    status TEXT NOT NULL CHECK (status IN ('queued', 'running', 'waiting', 'succeeded', 'failed', 'raised', 'retried',
        'dismissed', 'cancelled', 'skipped')),
    holds_events BOOLEAN NOT NULL DEFAULT FALSE, -- While it is failed, its instance's events and timers wait.
    failure_group TEXT NOT NULL DEFAULT '', -- The id of its failure's group, once the sweep has chosen that.
    instance INTEGER,                       -- The program that can still change the row; negative for a name without one.
    event INTEGER,                          -- The number of its event, or of the event whose handler has set or sent it.
    handler TEXT,                           -- The function that gets that event; null for a timer or a send.
    call_key TEXT,                          -- The key of that event's row in the inbox.
    subject TEXT,                           -- That of its instance. A handler's run has it in its event instead.
    due_at TIMESTAMP,                       -- The time of a timer, until it starts.
    target TEXT,                            -- The other program to which it sends its call.
    call BLOB,                              -- A Call of journal.proto, with which a timer or a send can start anew.
    started_at TIMESTAMP NOT NULL,          -- When it was queued, until it starts.
    ended_at TIMESTAMP,
    expires_at TIMESTAMP,
    output_start INTEGER NOT NULL DEFAULT 0,
    output_end INTEGER,
    cause BLOB NOT NULL,                    -- A RunCause of journal.proto.
    outcome BLOB,                           -- Its result, its error, or why it has never started.
    traceback BLOB,
    packed_version INTEGER,                 -- The version on which the packed instance has run.
    packed_instance BLOB,                   -- What is left of the event's own instance. See PackedInstanceTable.
    -- These stand for the rows of that instance while it is a short run. See ShortRunTable.
    short_owner INTEGER,                    -- The node that has it in memory.
    short_epoch INTEGER,                    -- Alone, it keeps a queued run from becoming short.
    short_origin INTEGER,
    short_journal BLOB,                     -- In the form of packed_instance.
    UNIQUE (tenant, number),
    UNIQUE (tenant, program, key, retry)
);
-- The runs of a deployment.
CREATE INDEX iridium_run_deployment ON iridium_run (tenant, deployment, number);
-- The runs that have a status. Most succeed, so those are found by the primary key.
CREATE INDEX iridium_run_status ON iridium_run (tenant, status, number) WHERE status <> 'succeeded';
-- The same for one deployment, without reading the backlog of the others.
CREATE INDEX iridium_run_deployment_status ON iridium_run (tenant, deployment, status, number)
    WHERE status <> 'succeeded';
-- The runs of an event, and the oldest runs that have none.
CREATE INDEX iridium_run_event ON iridium_run (tenant, event, number);
-- The calls, timers and sends of a subject.
CREATE INDEX iridium_run_subject ON iridium_run (tenant, subject, number) WHERE subject IS NOT NULL;
-- The sends to a program.
CREATE INDEX iridium_run_target ON iridium_run (tenant, target) WHERE target IS NOT NULL;
-- The runs that a program's end cancels, or that its deletion changes.
CREATE INDEX iridium_run_instance ON iridium_run (tenant, instance) WHERE instance IS NOT NULL;
-- The short runs of a node that has lost its lease, and those of all nodes.
CREATE INDEX iridium_run_short ON iridium_run (short_owner) WHERE short_owner IS NOT NULL;
-- The runs of calls and timers that have expired.
CREATE INDEX iridium_run_expiry ON iridium_run (expires_at) WHERE expires_at IS NOT NULL AND status <> 'failed';
-- The open failures of a program, and the one that holds its events.
CREATE INDEX iridium_run_failed ON iridium_run (instance, holds_events) WHERE status = 'failed';
-- Whether a group has an open failure.
CREATE INDEX iridium_run_group ON iridium_run (tenant, deployment, failure_group) WHERE status = 'failed';

-- The one queue of what programs have yet to receive. An instance gets its events in the order of their positions. The
-- other kinds are notices, which pass them. InboxKind and InboxState explain the names.
CREATE TABLE iridium_inbox (
    tenant INTEGER NOT NULL,
    key TEXT NOT NULL,
    number INTEGER PRIMARY KEY AUTOINCREMENT,
    kind TEXT NOT NULL
        CHECK (kind IN ('event', 'watch', 'result', 'decision', 'permit', 'dismissal', 'health', 'call')),
    target TEXT NOT NULL,                   -- The program, which an event creates if necessary, or a health subject.
    state TEXT NOT NULL CHECK (state IN ('due', 'queued', 'blocked', 'postponed', 'waiting', 'delivered')),
    due_at TIMESTAMP,                       -- Its next attempt, on the database's clock.
    attempts INTEGER NOT NULL DEFAULT 0,    -- How often it has been turned away since it was last woken.
    reason TEXT,                            -- Why it was last turned away.
    revision INTEGER NOT NULL DEFAULT 0,    -- Keeps a late refusal from undoing a wake-up.
    function TEXT,                          -- What an event or a watch calls.
    -- Only an event has these.
    deployment TEXT,
    event INTEGER,
    run INTEGER,
    position INTEGER,
    published_at TIMESTAMP,                 -- The instance's later timers wait for it.
    keeps_time BOOLEAN NOT NULL DEFAULT FALSE, -- It has failed, and has returned with its old time.
    is_serial BOOLEAN NOT NULL DEFAULT FALSE,
    is_redelivered BOOLEAN NOT NULL DEFAULT FALSE, -- Its run takes the place of an earlier one.
    routing INTEGER,                        -- A hash of the handlers from which the function was chosen.
    pinned_version INTEGER,                 -- The version of those, if its instance stays on another than it should.
    subject_target TEXT,                    -- For a plain handler: the instance of the event's subject.
    -- Only a notice has these.
    awaits TEXT,                            -- The program or the rate limit that it waits for, or a call's sender.
    call_number INTEGER,                    -- The target's call or host call that it is about.
    arguments BLOB,
    UNIQUE (tenant, key)
);
-- The events of an instance in their order, and its notices.
CREATE INDEX iridium_inbox_target ON iridium_inbox (tenant, target, kind, position, number);
-- The events that a deploy can move from plain handlers to an instance, ahead of its later ones.
CREATE INDEX iridium_inbox_subject ON iridium_inbox (tenant, subject_target, position) WHERE subject_target IS NOT NULL;
-- The events that can be older than those before them.
CREATE INDEX iridium_inbox_kept ON iridium_inbox (tenant, target, position) WHERE keeps_time;
-- The scheduler's poll for the rows that have become due since its previous one.
CREATE INDEX iridium_inbox_due ON iridium_inbox (due_at) WHERE due_at IS NOT NULL;
-- The due rows of one deployment, or a tenant's notices, and the rows that a change to the tenant wakes.
CREATE INDEX iridium_inbox_range ON iridium_inbox (tenant, state, deployment, due_at, number) WHERE due_at IS NOT NULL;
-- What waits for a program's end, and the queue of a rate limit.
CREATE INDEX iridium_inbox_awaits ON iridium_inbox (kind, tenant, awaits, number) WHERE state = 'waiting';
