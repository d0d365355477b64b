using Akka.Actor;
using Iridium.Palladium;

namespace Iridium.Actors;

/// <remarks>Started programs, whose functions are called.</remarks>
public sealed partial class IridiumClient
{
    private readonly CallClient _calls;

    /// <summary>Starts a program: its statements run once, then its functions can be called from everywhere. The same
    /// program under the same name is one program.</summary>
    /// <param name="name">Its own in the whole cluster.</param>
    /// <param name="script">What it does.</param>
    /// <param name="on">The alias of its node; null: the one that has the fewest.</param>
    /// <param name="isDurable">It goes on when its node dies, and no answer that was seen is lost; where there is no
    /// store (<see cref="StoreOptions.Location"/>), and if this is false, it lives in the memory of its node, faster,
    /// and ends with it.</param>
    /// <exception cref="InvalidScriptException">There are <see cref="PythonScript.Errors"/>.</exception>
    /// <exception cref="ProgramStartException">Its statements failed, another program has this name, or no node took
    /// it.</exception>
    public async Task<DurableProgram> Start(string name, PythonScript script, string? on = null, bool isDurable = true)
    {
        var program = new ProgramFile(script.File, script.Image ?? throw new InvalidScriptException(script.Errors));
        return await _node.Ask(
            new CallMessages.Start(name, program, on) { IsDurable = isDurable }, DurableProgram.Timeout) switch
        {
            CallMessages.StartFailed failed =>
                throw new ProgramStartException(failed.Reason, $"{name} was not started: {failed.Detail}"),
            _ => Program(name),
        };
    }

    /// <summary>The program of this name as an interface of yours: <c>Task&lt;long&gt; Add(long number)</c> calls its
    /// function <c>add</c>.</summary>
    /// <typeparam name="T">All its methods return tasks.</typeparam>
    public T Program<T>(string name)
        where T : class => ProgramProxy.Of<T>(_calls, name);
}
