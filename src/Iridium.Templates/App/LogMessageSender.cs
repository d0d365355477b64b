/// <summary>Writes messages to the log. Replace it with a real service.</summary>
public sealed class LogMessageSender(ILogger<LogMessageSender> logger) : IMessageSender
{
    public Task SendAsync(string buyer, string text, string idempotencyKey)
    {
        logger.LogInformation("To {Buyer}: {Text}", buyer, text);
        return Task.CompletedTask;
    }
}
