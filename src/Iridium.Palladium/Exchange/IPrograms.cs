namespace Iridium.Palladium.Exchange;

/// <summary>What the module <c>iridium</c> offers a program: done by whoever runs it among others. Arguments of calls are bytes, as
/// <see cref="ProgramCalls.Arguments"/> makes them. A
/// program counts what it asks for: what comes again under one number is the same.</summary>
internal interface IPrograms
{
    /// <summary>Bytes of the arguments or the result of a call: they travel in one message.</summary>
    const int CallBytes = 100_000;

    /// <summary>Of programs that can reach one another; empty for the host's own.</summary>
    string Group { get; }

    /// <exception cref="HostException">This program has no address.</exception>
    ProgramAddress Me { get; }

    /// <summary>Starts a module of this program as one of its own.</summary>
    Task<ProgramAddress> Start(string module, string name, string on, bool isDurable, long number);

    /// <returns>Null if there is none.</returns>
    Task<ProgramAddress?> Find(string name);

    /// <returns>What the function returned.</returns>
    /// <exception cref="RaisedException">It did not return.</exception>
    Task<CallData> Call(string program, string function, byte[] arguments, long number);

    /// <summary>Calls a function later, and does not hear of it.</summary>
    /// <param name="program">Null for this one.</param>
    /// <returns>When the call has its place among those that wait.</returns>
    Task Send(string? program, string function, byte[] arguments, TimeSpan after, long number, CancellationToken cancellationToken);

    /// <summary>Calls a function when another program has ended.</summary>
    /// <param name="watched">That other program.</param>
    /// <param name="program">Whose function is called; null for this one.</param>
    Task Watch(string watched, string? program, string function, byte[] arguments, long number);

    Task End(string program);
}

/// <summary>A program that was started, by its name.</summary>
internal sealed record ProgramAddress(string Name);

/// <summary>Plain data on its way from one program to another.</summary>
internal sealed record CallData(byte[] Bytes);

/// <summary>What a host function gave.</summary>
/// <param name="Value">Plain data; null if the call raises an exception.</param>
/// <param name="Type">Of that exception.</param>
internal sealed record HostResultData(byte[]? Value, string Type, string Message);

/// <summary>Raises an exception in the program that called.</summary>
/// <param name="type">The name of its class: one of Python's, of the module <c>iridium</c>, or of the program.</param>
internal sealed class RaisedException(string type, string message) : Exception(message)
{
    public string Type => type;
}
