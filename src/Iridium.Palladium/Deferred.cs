namespace Iridium.Palladium;

/// <summary>
/// The result of a host function that another system can supply later. See
/// <see cref="HostCallContext.DeferAsync{T}"/>.
/// </summary>
/// <typeparam name="T">The type of the result, which is the return type that programs see.</typeparam>
public sealed class Deferred<T> : IDeferred
{
    private readonly T? _result;

    /// <summary>Creates a result that is known already, for a function that defers only some of its calls.</summary>
    /// <param name="result">What the program receives at once.</param>
    public Deferred(T result) => _result = result;

    internal Deferred() { }

    /// <summary>The id by which the pending call is completed; empty if the result is known already.</summary>
    public string Id { get; internal init; } = "";

    object? IDeferred.Result => _result;
}

/// <summary>A <see cref="Deferred{T}"/> of any type.</summary>
internal interface IDeferred
{
    string Id { get; }

    object? Result { get; }
}
