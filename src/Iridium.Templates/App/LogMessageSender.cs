using Microsoft.Extensions.Logging;

/// <summary>Writes messages to the log. Replace it with a real service.</summary>
public sealed class LogMessageSender(ILogger<LogMessageSender> logger) : IMessageSender
{
    public Task SendAsync(string recipient, string text, string idempotencyKey)
    {
        logger.LogInformation("To {Recipient}: {Text}", recipient, text);
        return Task.CompletedTask;
    }
}
