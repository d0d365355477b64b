using Iridium.Palladium;

/// <summary>The Python module <c>buyers</c>. Scripts can call its public methods.</summary>
public sealed class Buyers(IMessageSender sender)
{
    /// <summary>Sends a message to a buyer.</summary>
    public Task NotifyAsync(string buyer, string text, IdempotencyKey key)
    {
        // The arguments come from a script, so check them. Iridium supplies the key.
        if (text.Length is 0 or > 200)
            throw new HostException("a message must have 1 to 200 characters");
        return sender.SendAsync(buyer, text, key.ToString());
    }
}
