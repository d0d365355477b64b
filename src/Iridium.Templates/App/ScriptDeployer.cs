using Iridium.Actors;
using Iridium.Palladium;

/// <summary>
/// Deploys the scripts before the application takes requests, because an event goes only to the scripts that are
/// deployed when it is published. If a script has changed, its running instances are upgraded.
/// </summary>
public sealed class ScriptDeployer(IIridiumClient iridium, ILogger<ScriptDeployer> logger) : IHostedService
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Scripts");

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        // Add a line for each script. For a customer's tenant, pass iridium.ForTenant(name).
        await DeployAsync(iridium, "rules", cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task DeployAsync(IIridiumClient tenant, string name, CancellationToken cancellationToken)
    {
        logger.LogInformation("Deploying {Script} to {Tenant}. Requests are served afterward.", name, tenant.Tenant);
        string path = Path.Combine(Folder, $"{name}.py");
        // This finds the modules and packages that the script imports from its folder. Name other files in Data.
        var dependencies = new PythonDependencies { Data = [] };
        var source = new ProgramSource(await File.ReadAllTextAsync(path, cancellationToken), $"{name}.py")
        {
            Files = dependencies.Collect(path),
        };
        Deployment deployment = await tenant.DeployAsync(name, source, cancellationToken: cancellationToken);

        logger.LogInformation("{Script} of {Tenant} is at version {Version}.", name, tenant.Tenant, deployment.Version);
        foreach (var warning in deployment.Warnings.Where(warning => warning.File == source.File))
            logger.LogWarning("{Warning}", warning.ToText());
    }
}
