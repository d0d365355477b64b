namespace Iridium.Vm.Values;

// The metering analyzer (src/Iridium.Analyzers) rejects code that allocates without a charge for the memory, unless one
// of these attributes states why that is safe. Prefer a metered primitive: the analyzer cannot check a reason.

/// <summary>What the code allocates is small, or another charge or limit covers it.</summary>
/// <param name="reason">The bound, and what enforces it.</param>
/// <remarks>
/// On a property, field or parameter, it states that the value is short, and on a method, that its result is. It also
/// marks work that only the host asks for, whose bound is the size of the image or the memory limit.
/// </remarks>
[AttributeUsage(AttributeTargets.All, Inherited = false)]
internal sealed class BoundedAttribute(string reason) : Attribute
{
    public string Reason => reason;
}

/// <summary>
/// The code allocates and does not charge. The analyzer requires each caller to charge first, unless the data that it
/// passes is bounded.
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
