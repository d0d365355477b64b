using Iridium.Actors;
using Iridium.Palladium;

/// <summary>
/// Deploys the scripts before the application takes requests, because an event goes only to the scripts that are
/// deployed when it is published. If a script has changed, its running instances are upgraded.
/// </summary>
public sealed class ScriptDeployer(IIridiumAdmin iridium, ILogger<ScriptDeployer> logger) : IHostedService
{
    private const string NotDeployed = "{Script} of {Tenant} was not deployed. {Reason}";

    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Scripts");

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        // Add a line for each script. For a customer's tenant, pass iridium.ForTenant(name).
        await DeployAsync(iridium, "rules", cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task DeployAsync(IIridiumAdmin tenant, string name, CancellationToken cancellationToken)
    {
        logger.LogInformation("Deploying {Script} to {Tenant}. Requests are served afterward.", name, tenant.Tenant);
        ProgramSource source = Read(name);
        Deployment? current = await tenant.GetDeploymentAsync(name, cancellationToken);
        try
        {
            if (await FindReasonToKeepAsync(tenant, current, source, cancellationToken) is { } reason)
            {
                logger.LogWarning(NotDeployed, name, tenant.Tenant, reason);
                return;
            }
            Deployment result = await tenant.DeployAsync(name, source, cancellationToken: cancellationToken);
            logger.LogInformation("{Script} of {Tenant} is at version {Version}.", name, tenant.Tenant, result.Version);
            foreach (var warning in result.Warnings.Where(warning => warning.File == source.File))
                logger.LogWarning("{Warning}", warning.ToText());
        }
        catch (IridiumException refused) when (refused is TenantSuspendedException or QuotaExceededException)
        {
            // One customer must not keep the application from serving the others.
            logger.LogError(NotDeployed, name, tenant.Tenant, refused.Message);
        }
        catch (DeploymentRejectedException rejected) when (current is not null)
        {
            // The current version continues to handle the events.
            logger.LogError(NotDeployed, name, tenant.Tenant, rejected.Message);
        }
    }

    private static ProgramSource Read(string name)
    {
        string path = Path.Combine(Folder, $"{name}.py");
        // This finds the modules and packages that the script imports from its folder. Name other files in Data.
        var dependencies = new PythonDependencies { Data = [] };
        return new ProgramSource(File.ReadAllText(path), $"{name}.py") { Files = dependencies.Collect(path) };
    }

    /// <summary>A restart must neither end an operator's canary, nor bring back what was rolled back.</summary>
    private static async Task<string?> FindReasonToKeepAsync(
        IIridiumAdmin tenant,
        Deployment? current,
        ProgramSource source,
        CancellationToken cancellationToken
    )
    {
        if (current?.Canary is not null)
            return $"Version {current.Version} is a canary. Promote it or roll it back first.";
        if (current?.RolledBackTo is null)
            return null;
        IDeploymentHandle versions = tenant.GetDeploymentHandle(current.Name);
        ProgramSource? withdrawn = await versions.GetSourceAsync(current.Version - 1, cancellationToken);
        return withdrawn is not null && HaveSameContent(withdrawn, source)
            ? "This source has been rolled back. Correct it, or deploy it with `iridium deploy`."
            : null;
    }

    private static bool HaveSameContent(ProgramSource first, ProgramSource second) =>
        first.Text == second.Text
        && first.Files.Count == second.Files.Count
        && first.Files.All(file =>
            second.Files.TryGetValue(file.Key, out var bytes) && bytes.Span.SequenceEqual(file.Value.Span)
        );
}
