using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Runtime.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Webhooks;

/// <summary>Makes the event of a webhook's delivery, for a node and for a test.</summary>
internal static class WebhookEvent
{
    /// <param name="request">The dict of a <see cref="WebhookRequest"/>.</param>
    public static StoredEvent Of(string webhook, string id, Value request, DateTimeOffset now) =>
        new()
        {
            Type = EventNames.WebhookPrefix + webhook,
            Id = id,
            Source = EventNames.WebhookSourcePrefix + webhook,
            At = now,
            Value = DataWriter.ToBytes(new WebhookRequest((DictObject)request.Ref!)).ToByteString(),
        };
}
