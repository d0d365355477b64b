namespace Iridium.Actors;

/// <remarks>Calls of its functions, if it was started.</remarks>
public sealed partial class DurableProgram
{
    private readonly CallClient _calls;

    /// <summary>Calls a function of the program, wherever it runs.</summary>
    /// <param name="function">Its name.</param>
    /// <param name="arguments">By position: numbers, texts, dates, lists, dictionaries, records, JSON. They are
    /// copied.</param>
    /// <returns>A copy of what it returns.</returns>
    /// <inheritdoc cref="CallClient.Call"/>
    public Task<T> Call<T>(string function, params object?[] arguments) =>
        Call<T>(CallOptions.Default, function, arguments);

    /// <summary>The same with named arguments, a timeout or an id.</summary>
    /// <inheritdoc cref="CallClient.Call"/>
    public Task<T> Call<T>(CallOptions options, string function, params object?[] arguments) =>
        // C# takes a single null, or an array of texts, for the whole list.
        _calls.Call<T>(Name, function, arguments?.GetType() == typeof(object[]) ? arguments : [arguments], options);

    /// <summary>The same for who wants no result, or a plain one.</summary>
    /// <inheritdoc cref="CallClient.Call"/>
    public Task<object?> Call(string function, params object?[] arguments) => Call<object?>(function, arguments);
}
