/// <summary>The data of the event <c>order.placed</c>, whose subject is the buyer.</summary>
public sealed record OrderPlaced(string Item);
