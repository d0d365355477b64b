using System.Text.Json;
using Iridium.Palladium;
using Microsoft.EntityFrameworkCore.Storage;

namespace Iridium.EntityFrameworkCore;

/// <summary>Makes a change unless its key is committed. The table's primary key decides between two attempts.</summary>
internal sealed class OnceTransaction<T>(DbContext db, Guid key, Func<Task<T>> change, CancellationToken cancellation)
{
    public Task<T> RunAsync() =>
        // A failed attempt must be forgotten, and with it would go the changes to an entity that was loaded before.
        db.ChangeTracker.Entries().FirstOrDefault()
            is { } tracked
            ? throw new InvalidOperationException(
                $"The context already tracks a {tracked.Metadata.DisplayName()}. Load and change entities inside the "
                    + "function that you pass to SaveOnceAsync, which can run again."
            )
            : db.Database.CreateExecutionStrategy().ExecuteAsync(_ => AttemptAsync(), cancellation);

    private async Task<T> AttemptAsync()
    {
        if (await FindAsync().ConfigureAwait(false) is { } earlier)
            return ResultOf(earlier);
        try
        {
            return await CommitAsync().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            // Another attempt may have committed meanwhile, and so caused this failure.
            if (await FindAsync().ConfigureAwait(false) is { } other)
                return ResultOf(other);
            throw;
        }
        finally
        {
            db.ChangeTracker.Clear();
        }
    }

    private async Task<T> CommitAsync()
    {
        await using IDbContextTransaction? transaction = db.Database.IsRelational()
            ? await db.Database.BeginTransactionAsync(cancellation).ConfigureAwait(false)
            : null;
        T result = await change().ConfigureAwait(false);
        // This gives an entity in the result its generated key.
        await db.SaveChangesAsync(cancellation).ConfigureAwait(false);
        string json = JsonSerializer.Serialize(result, PythonJson.Default);
        db.Add(
            new SavedHostCall
            {
                Id = key,
                SavedAt = db.Now().UtcDateTime,
                Result = json,
            }
        );
        await db.SaveChangesAsync(cancellation).ConfigureAwait(false);
        if (transaction is not null)
            await transaction.CommitAsync(cancellation).ConfigureAwait(false);
        return result;
    }

    private Task<SavedHostCall?> FindAsync() =>
        db.Rows<SavedHostCall>().SingleOrDefaultAsync(call => call.Id == key, cancellation);

    private static T ResultOf(SavedHostCall call) => JsonSerializer.Deserialize<T>(call.Result, PythonJson.Default)!;
}
