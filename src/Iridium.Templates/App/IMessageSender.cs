/// <summary>A service that delivers messages, such as mail or SMS.</summary>
public interface IMessageSender
{
    /// <summary>Sends a message. A call can be repeated after a crash, and then has the same key.</summary>
    Task SendAsync(string recipient, string text, string idempotencyKey);
}
