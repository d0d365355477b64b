using Iridium.Actors;
using Iridium.Node.Options;

namespace Iridium.Node.Hosting;

/// <summary><c>iridium store</c>: works directly on the store that a node with the same settings would use.</summary>
internal static class StoreCommand
{
    private const string DefaultFile = "programs.db";

    /// <summary>Returns the configured store, or the SQLite file in the data directory.</summary>
    public static string LocationOf(NodeSettings settings, Func<string> dataDirectory) =>
        settings.Store ?? Path.Combine(dataDirectory(), DefaultFile);

    /// <param name="printsScript">Whether to print the SQL instead of running it.</param>
    /// <exception cref="UserErrorException">The store cannot be migrated.</exception>
    public static async Task<ExitCode> MigrateAsync(
        NodeSettings settings,
        bool printsScript,
        TextWriter output,
        CancellationToken interrupted
    )
    {
        string location = LocationOf(settings, () =>
            DataDirectory.Open(settings, Environment.GetEnvironmentVariable).Path
        );
        try
        {
            if (printsScript)
            {
                output.Write(IridiumStore.GetMigrationScript(location));
                return ExitCode.Ok;
            }
            await IridiumStore.MigrateAsync(location, interrupted);
            // A configured location can contain a password.
            output.WriteLine(
                settings.Store is null
                    ? $"The schema of {location} is up to date."
                    : "The store's schema is up to date."
            );
            return ExitCode.Ok;
        }
        catch (StoreUnavailableException error)
        {
            throw new UserErrorException(
                new(
                    error.Message,
                    "--store or iridium.store.location",
                    "correct this, or give the output of --script to a database administrator",
                    ExitCode.NotStarted
                ),
                error
            );
        }
        catch (OperationCanceledException)
        {
            return ExitCode.Interrupted;
        }
    }

    /// <exception cref="UserErrorException">The name is invalid, or the store cannot be used.</exception>
    public static async Task<ExitCode> CreateTokenAsync(
        NodeSettings settings,
        string name,
        TextWriter output,
        CancellationToken interrupted
    )
    {
        string location = LocationOf(settings, () =>
            DataDirectory.Open(settings, Environment.GetEnvironmentVariable).Path
        );
        try
        {
            output.WriteLine((await IridiumStore.CreateAdminTokenAsync(location, name, interrupted)).Secret);
            return ExitCode.Ok;
        }
        catch (ArgumentException invalid)
        {
            throw new UserErrorException(new(invalid.Message, "iridium store token", "choose another name"), invalid);
        }
        catch (StoreUnavailableException error)
        {
            throw new UserErrorException(
                new(
                    error.Message,
                    "--store or iridium.store.location",
                    "correct this and try again",
                    ExitCode.NotStarted
                ),
                error
            );
        }
        catch (OperationCanceledException)
        {
            return ExitCode.Interrupted;
        }
    }
}
