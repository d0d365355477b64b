using System.ComponentModel;

namespace Iridium.Node.Demo;

[Description("Keeps an order from being placed.")]
internal sealed record Refusal([property: Description("What the customer is told.")] string Reason);
