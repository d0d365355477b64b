using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.RegularExpressions;
using Iridium.Palladium;

namespace Iridium.Wishes;

/// <summary>One tenant's helpdesk: its tickets, and what its scripts have done.</summary>
public sealed class Desk(Wish wish, IServiceProvider services)
{
    private readonly ConcurrentDictionary<string, bool> _isAnswered = new();

    internal Wish Wish => wish;

    internal IIridiumAdmin Tenant => services.GetRequiredService<IIridiumAdmin>().ForTenant(wish.Id);

    internal DateTimeOffset Now => services.GetRequiredService<TimeProvider>().GetUtcNow();

    internal DateTimeOffset OutageEnd { get; set; }

    internal ConcurrentQueue<Effect> Effects { get; } = new();

    /// <summary>What has gone wrong, apart from effects.</summary>
    internal List<string> Problems { get; } = [];

    /// <summary>Gives the tenant what the wish says that it has.</summary>
    internal async Task SetUpAsync()
    {
        var grants = new Grants { HttpHosts = [.. wish.Connections.Select(one => one.Host), .. wish.Hosts] };
        await services.GetRequiredService<IIridiumTenants>().SetGrantsAsync(wish.Id, grants);
        foreach (Connection connection in wish.Connections)
        {
            var use = new SecretUse
            {
                Host = connection.Host,
                Header = "Authorization",
                Template = "Bearer {value}",
            };
            await Tenant.Secrets.SetAsync(connection.Secret, connection.Value, use);
        }
        foreach (Script script in wish.Existing)
            await script.DeployAsync(Tenant);
    }

    internal async Task OpenAsync(string ticket, string customer, string title)
    {
        var created = new TicketCreated(customer, title);
        HookResult<Refusal> result = await Tenant.AskAsync<Refusal>(Contract.Hook, created, ticket);
        Problems.AddRange(result.Failures.Select(failure => $"the hook failed for {ticket}: {failure.Reason}"));
        if (result.Answers is [var first, ..])
        {
            Record(EffectKind.Refusal, ticket, first.Value.Reason);
            return;
        }
        _isAnswered[ticket] = false;
        await Tenant.PublishAsync(new("ticket.created", created) { Subject = ticket });
    }

    internal Task InheritAsync(string ticket) => Task.FromResult(_isAnswered[ticket] = false);

    internal async Task AnswerAsync(string ticket, string text)
    {
        // A script may have refused the ticket.
        if (!_isAnswered.ContainsKey(ticket))
            return;
        _isAnswered[ticket] = true;
        await Tenant.PublishAsync(new("ticket.answered", new TicketAnswered(text)) { Subject = ticket });
    }

    /// <summary>The script chooses the setting's name and type, so it is found by its value.</summary>
    internal async Task ChangeSettingAsync(string from, string to)
    {
        var word = new Regex($@"\b{Regex.Escape(from)}\b");
        foreach (Deployment deployment in await Tenant.ListDeploymentsAsync().ToListAsync())
        {
            if (deployment.Settings.FirstOrDefault(Has) is not { } setting)
                continue;
            JsonElement value = JsonElement.Parse(word.Replace(setting.Value.GetRawText(), to));
            await Tenant
                .GetDeploymentHandle(deployment.Name)
                .SetSettingsAsync(new Dictionary<string, object?> { [setting.Name] = value });
            return;
        }
        Problems.Add($"no setting has the value {from}");

        bool Has(DeploymentSetting setting) => word.IsMatch(setting.Value.GetRawText());
    }

    internal string Find(string ticket) =>
        _isAnswered.ContainsKey(ticket) ? ticket : throw new HostException($"there is no ticket {ticket}");

    internal List<string> ListUnanswered() => [.. _isAnswered.Where(one => !one.Value).Select(one => one.Key).Order()];

    internal void Record(EffectKind kind, string target, string text)
    {
        // A ticket is escalated or not, so nobody sees a second escalation.
        if (kind != EffectKind.Escalation || !Effects.Any(one => (one.Kind, one.Target) == (kind, target)))
            Effects.Enqueue(new(Now, kind, target, text));
    }
}
