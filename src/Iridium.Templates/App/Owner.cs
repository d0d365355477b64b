using Iridium.Palladium;

/// <summary>The Python module <c>owner</c>. It reaches only the owner of the script's own shop.</summary>
public sealed class Owner(IMessageSender sender)
{
    /// <summary>Sends a message to the shop's owner.</summary>
    public Task MailAsync(string text, IdempotencyKey key) =>
        sender.SendAsync($"the owner of {key.Tenant}", text, key.ToString());
}
