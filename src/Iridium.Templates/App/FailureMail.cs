using Iridium.Actors;

/// <summary>Tells a shop's owner when one of its automations starts to fail.</summary>
public sealed class FailureMail(IMessageSender sender) : IHealthEventHandler
{
    public async Task HandleAsync(HealthEvent health, CancellationToken cancellationToken)
    {
        if (health.Type == HealthEvent.Failing)
            await sender.SendAsync($"the owner of {health.Tenant}", $"{health.Deployment} is failing.", health.Id);
    }
}
