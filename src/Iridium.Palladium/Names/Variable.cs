namespace Iridium.Palladium.Names;

/// <summary>
/// A name stored in a function's frame: a parameter, a local, or the <c>__class__</c> of a class body.
/// </summary>
internal sealed class Variable(string name, Scope owner)
{
    public string Name => name;

    public Scope Owner => owner;

    /// <summary>Whether another frame captures the variable, so that it is stored in a shared cell.</summary>
    public bool IsCell { get; set; }

    /// <summary>Whether a nested function can assign the variable.</summary>
    public bool IsDeclaredNonlocal { get; set; }
}
