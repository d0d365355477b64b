using Iridium.Actors;

/// <summary>
/// Deploys <c>Scripts/rules.py</c> before the application takes requests, because an event goes only to the scripts
/// that are deployed when it is published. If the file has changed, the running instances are upgraded.
/// </summary>
public sealed class ScriptDeployer(IIridiumClient iridium) : IHostedService
{
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        string path = Path.Combine(AppContext.BaseDirectory, "Scripts", "rules.py");
        var source = new ProgramSource(await File.ReadAllTextAsync(path, cancellationToken), "rules.py");
        await iridium.DeployAsync("rules", source, cancellationToken: cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
