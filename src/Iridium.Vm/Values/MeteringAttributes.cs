namespace Iridium.Vm.Values;

// The metering analyzer (src/Iridium.Analyzers) rejects code that allocates or loops without a metered primitive,
// unless one of these attributes states why that is safe. Prefer a primitive: the analyzer cannot check a reason.

/// <summary>
/// No program can make the code's time, its memory or the size of its result exceed a small constant.
/// </summary>
/// <param name="reason">The bound, and what enforces it.</param>
/// <remarks>
/// On a property, field or parameter, it states that the value is short. It also marks work that only the host asks
/// for, such as a snapshot or an upgrade, whose bound is the size of the image or the memory limit.
/// </remarks>
[AttributeUsage(AttributeTargets.All, Inherited = false)]
internal sealed class BoundedAttribute(string reason) : Attribute
{
    public string Reason => reason;
}

/// <summary>
/// One call can take long, but the program has paid for all calls together, or pays for one pass when it has been made.
/// </summary>
/// <param name="reason">Which charge covers the work.</param>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Constructor | AttributeTargets.Property, Inherited = false)]
internal sealed class AmortizedAttribute(string reason) : Attribute
{
    public string Reason => reason;
}

/// <summary>The function charges for its worst case, and then uses unmetered operations.</summary>
/// <param name="reason">Why the charge covers them.</param>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Constructor | AttributeTargets.Property, Inherited = false)]
internal sealed class PrepaidAttribute(string reason) : Attribute
{
    public string Reason => reason;
}

/// <summary>
/// The code does not charge. The analyzer requires each caller to charge first, unless the data that it passes is
/// bounded.
/// </summary>
/// <param name="cost">What the caller must charge for.</param>
[AttributeUsage(
    AttributeTargets.Method
        | AttributeTargets.Constructor
        | AttributeTargets.Property
        | AttributeTargets.Class
        | AttributeTargets.Struct,
    Inherited = false
)]
internal sealed class ChargedByCallerAttribute(string cost) : Attribute
{
    public string Cost => cost;
}
