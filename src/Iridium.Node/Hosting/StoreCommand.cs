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

    /// <summary>Runs an operation on the store's location.</summary>
    /// <exception cref="UserErrorException">The store cannot be used.</exception>
    public static async Task<ExitCode> UseAsync(
        NodeSettings settings,
        Func<string, Task> operation,
        string advice = "correct this and try again"
    )
    {
        try
        {
            await operation(
                LocationOf(settings, () => DataDirectory.Open(settings, Environment.GetEnvironmentVariable).Path)
            );
            return ExitCode.Ok;
        }
        catch (StoreUnavailableException error)
        {
            throw new UserErrorException(
                error.Message,
                "--store or iridium.store.location",
                advice,
                ExitCode.NotStarted
            );
        }
    }

    /// <param name="printsScript">Whether to print the SQL instead of running it.</param>
    public static Task<ExitCode> MigrateAsync(
        NodeSettings settings,
        bool printsScript,
        TextWriter output,
        CancellationToken interrupted
    )
    {
        return UseAsync(
            settings,
            MigrateAtAsync,
            "correct this, or give the output of --script to a database administrator"
        );

        async Task MigrateAtAsync(string location)
        {
            if (printsScript)
            {
                output.Write(IridiumStore.GetMigrationScript(location));
                return;
            }
            await IridiumStore.MigrateAsync(location, interrupted);
            // A configured location can contain a password.
            output.WriteLine(
                settings.Store is null
                    ? $"The schema of {location} is up to date."
                    : "The store's schema is up to date."
            );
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
        try
        {
            return await UseAsync(settings, async location =>
                output.WriteLine((await IridiumStore.CreateAdminTokenAsync(location, name, interrupted)).Secret)
            );
        }
        catch (ArgumentException invalid)
        {
            throw new UserErrorException(invalid.Message, "iridium store token", "choose another name");
        }
    }
}
