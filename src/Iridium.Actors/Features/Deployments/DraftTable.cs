using System.Text.Json;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Pauses;
using Iridium.Client.Http;
using Iridium.Vm.Image;

namespace Iridium.Actors.Features.Deployments;

/// <summary>A stored draft without its content.</summary>
/// <param name="Bytes">About what it counts toward the tenant's stored bytes.</param>
internal sealed record DraftSummary(
    string Name,
    long Revision,
    string Author,
    bool IsByAssistant,
    DateTimeOffset SavedAt,
    long Bytes
);

/// <summary>The stored drafts, at most one for each name of a deployment.</summary>
internal sealed class DraftTable(SqlDatabase database)
{
    /// <summary>A draft is one row, and one transaction both overwrites the old one and writes the new.</summary>
    public const int MaxBytes = (int)(TransactionSize.Bound / 4);

    /// <summary>Each save adds up the tenant's drafts.</summary>
    public const int MaxDrafts = 1000;

    private const int RowBytes = 400;

    private static readonly JsonSerializerOptions Json = new(ClientJson.Options)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    private static SqlText Summaries(string tenant) =>
        $"""
            SELECT name, revision, author, is_by_assistant, saved_at, octet_length(data) AS bytes
            FROM iridium_draft WHERE tenant = {TenantTable.IdOf(tenant)}
            """;

    /// <exception cref="ArgumentException">A setting cannot be written as JSON.</exception>
    public static byte[] Encode(DeploymentDraft draft)
    {
        try
        {
            return JsonSerializer.SerializeToUtf8Bytes(draft, Json);
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            throw new ArgumentException("A setting's value is not valid text or JSON. Correct it.", invalid);
        }
    }

    /// <summary>Reads a draft, and checks what a save and an import must both check. It does not compile.</summary>
    /// <exception cref="ArgumentException">It breaks a rule.</exception>
    public static DeploymentDraft Decode(ReadOnlySpan<byte> json)
    {
        DeploymentDraft draft = JsonSerializer.Deserialize<DeploymentDraft>(json, Json) ?? throw new JsonException();
        Names.ValidateDeployment(draft.Deployment, nameof(json));
        ProgramFiles.From(draft.ToSource().Files);
        draft.Grants?.Validate(nameof(json));
        if ((Names.FindInternalUse(draft.Deployment) ?? Deployer.FindMistake(draft.ToOptions())) is { } mistake)
            throw new ArgumentException(mistake);
        return draft is { Revision: > 0, BaseVersion: >= 0, Author.Length: <= TemplateRules.MaxAuthorLength }
            ? draft
            : throw new ArgumentException("The revision, the expected version or the author is out of range.");
    }

    public static SqlText Put(long tenant, DeploymentDraft draft, byte[] json)
    {
        (string, SqlValue)[] columns =
        [
            ("revision", draft.Revision),
            ("author", ColumnCodec.Encode(draft.Author)),
            ("is_by_assistant", draft.IsByAssistant),
            ("saved_at", draft.SavedAt),
            ("data", json),
        ];
        return $"""
            INSERT INTO iridium_draft (tenant, name, {columns:names})
            VALUES ({tenant}, {draft.Deployment}, {columns:values})
            ON CONFLICT (tenant, name) DO UPDATE SET {columns:assignments}
            """;
    }

    /// <summary>Returns a draft in JSON; null if there is none.</summary>
    public Task<byte[]?> FindAsync(string tenant, string name) =>
        database.FindAsync(
            tenant,
            $"SELECT data FROM iridium_draft WHERE tenant = {TenantTable.IdOf(tenant)} AND name = {name}",
            row => row.Bytes("data")
        );

    /// <param name="only">The name of the one that is wanted; null for all.</param>
    public Task<IReadOnlyList<DraftSummary>> ListAsync(string tenant, string? after, int limit, string? only = null)
    {
        SqlText rows =
            $"{Summaries(tenant)} AND name > {after ?? ""} {SqlText.If(only is not null, $"AND name = {only}")}";
        return database.QueryAsync(tenant, $"{rows} ORDER BY name LIMIT {limit}", Read);
    }

    /// <param name="check">Gets the draft that is replaced, or null, under the tenant's lock. It can throw.</param>
    public async Task SaveAsync(
        string tenant,
        DeploymentDraft draft,
        byte[] json,
        long? maxStoredBytes,
        Action<DraftSummary?> check
    )
    {
        string name = draft.Deployment;
        IReadOnlyList<DraftSummary> earlier = await ListAsync(tenant, after: null, limit: 1, name)
            .ConfigureAwait(false);
        // An editor saves after every pause, so only the growth counts.
        long growth = RowBytes + json.Length - earlier.Sum(one => one.Bytes);
        if (growth > 0)
            await database.Storage.RequireRoomAsync(tenant, growth, maxStoredBytes, "The draft").ConfigureAwait(false);
        await database
            .WriteAsync(tenant, "draft", async transaction =>
            {
                // An editor that is still open must not bring back a deleted tenant, whose late events would follow.
                if (
                    await TenantTable.LockAsync(transaction, tenant) is null
                    && await DeletionLog.IsTenantDeletedAsync(transaction, tenant)
                )
                    throw new ProgramNotFoundException(
                        $"Tenant {tenant} has been deleted, so the draft was not stored."
                    );
                long id = await TenantTable.CreateAndLockAsync(transaction, tenant);
                await ImportTable.RequireNoneAsync(transaction, tenant);
                await PauseTable.RequireNoTransferAsync(transaction, tenant);
                await DeletionJobs.RequireNoneAsync(transaction, tenant, name);
                List<DraftSummary> all = await transaction.QueryAsync(Summaries(tenant), Read);
                DraftSummary? replaced = all.Find(one => one.Name == name);
                check(replaced);
                long added = RowBytes + json.Length - (replaced?.Bytes ?? 0);
                // Whoever may only save drafts must not fill the quota, which would stop the tenant's events and runs.
                if (added > 0 && all.Sum(one => one.Bytes) + added > maxStoredBytes / 4)
                    throw new QuotaExceededException(
                        nameof(TenantLimits.MaxStoredBytes),
                        $"The draft was not stored: the drafts of tenant {tenant} may take {maxStoredBytes / 4:N0} "
                            + "bytes, a quarter of MaxStoredBytes. Deploy or discard some first."
                    );
                if (replaced is null && all.Count >= MaxDrafts)
                    throw new QuotaExceededException(
                        nameof(MaxDrafts),
                        $"Tenant {tenant} has {MaxDrafts:N0} drafts, which is the limit. Deploy or discard one first."
                    );
                transaction.Add(Put(id, draft, json));
                return true;
            })
            .ConfigureAwait(false);
        if (growth > 0)
            database.Storage[tenant].Add(growth);
        else
            database.Storage[tenant].NoteChange();
    }

    /// <param name="mayDelete">Gets the draft under the tenant's lock. It can throw.</param>
    public async Task<bool> DeleteAsync(string tenant, string name, Predicate<DraftSummary> mayDelete)
    {
        bool isDeleted = await database
            .DeleteAsync(tenant, async transaction =>
                await TenantTable.LockAsync(transaction, tenant) is { } id
                && await FindAsync(transaction, tenant, name) is { } found
                && mayDelete(found)
                && await transaction.ExecuteAsync($"DELETE FROM iridium_draft WHERE tenant = {id} AND name = {name}")
                    > 0
            )
            .ConfigureAwait(false);
        // A deploy may have deleted it.
        database.Storage[tenant].NoteChange();
        return isDeleted;
    }

    private static async ValueTask<DraftSummary?> FindAsync(SqlTransaction transaction, string tenant, string name) =>
        (await transaction.QueryAsync($"{Summaries(tenant)} AND name = {name}", Read)).SingleOrDefault();

    private static DraftSummary Read(SqlRow row) =>
        new(
            row.Text("name"),
            row.Long("revision"),
            row.Decoded("author"),
            row.Bool("is_by_assistant"),
            row.Time("saved_at"),
            RowBytes + row.Long("bytes")
        );
}
