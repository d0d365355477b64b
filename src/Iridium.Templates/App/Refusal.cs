/// <summary>The answer of the hook <c>order.check</c> that keeps an order from being placed.</summary>
public sealed record Refusal(string Reason);
