using System.Collections.Concurrent;
using Iridium.Actors;
using Iridium.Palladium;

namespace Helpdesk;

/// <summary>The Python module <c>mail</c>.</summary>
public sealed class Mail(MailServer server)
{
    /// <summary>Sends a mail to your company's administrator.</summary>
    public void Send(string text, IdempotencyKey key) => server.Send(key.ToString(), key.Tenant, text);
}

/// <summary>Stands in for a mail service, and writes to the log. It ignores a repeated idempotency key.</summary>
public sealed partial class MailServer(ILogger<MailServer> logger)
{
    private readonly ConcurrentDictionary<string, (string Company, string Text)> _sent = new();

    public IEnumerable<string> SentTo(string company) =>
        _sent.Values.Where(mail => mail.Company == company).Select(mail => mail.Text);

    public void Send(string key, string company, string text)
    {
        if (_sent.TryAdd(key, (company, text)))
            LogMail(company, text);
    }

    /// <summary>Tells a company when one of its automations starts to fail.</summary>
    public Task ReportAsync(HealthEvent health)
    {
        if (health.Type == HealthEvent.Failing)
            Send($"{health.Tenant}/{health.Id}", health.Tenant, $"The automation {health.Deployment} is failing.");
        return Task.CompletedTask;
    }

    [LoggerMessage(LogLevel.Warning, "Mail to {Company}: {Text}")]
    private partial void LogMail(string company, string text);
}
