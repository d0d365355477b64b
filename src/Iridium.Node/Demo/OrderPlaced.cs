using System.ComponentModel;

namespace Iridium.Node.Demo;

[Description("A customer places an order. The subject is its number.")]
internal sealed record OrderPlaced(
    [property: Description("The customer's mail address.")] string Customer,
    [property: Description("Where it goes. The part after the last comma is the country.")] string Address,
    [property: Description("In euros.")] decimal Total
);
