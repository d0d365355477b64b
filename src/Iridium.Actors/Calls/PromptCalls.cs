using System.Collections.Immutable;
using Akka.Actor;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>Lets what is typed at a prompt call programs, and functions of the host.</summary>
/// <param name="node">The node actor.</param>
/// <param name="subscriber">Who hears of the programs that are started there.</param>
internal sealed class PromptCalls(ActorSystem system, IActorRef node, IActorRef subscriber)
{
    private ProgramCalls? _calls;
    private Machine? _machine;

    /// <summary>Those of the names that programs have.</summary>
    public async Task<ImmutableArray<string>> Find(ImmutableArray<string> names)
    {
        CallMessages.Functions[] found = await Task.WhenAll(names.Select(FunctionsOf)).ConfigureAwait(false);
        return [.. found.Where(program => program.IsThere).Select(program => program.Program)];
    }

    /// <summary>What may stand for <c>counter.a</c>, if that is a program.</summary>
    public async Task<ImmutableArray<string>> Complete(string typed)
    {
        int dot = typed.IndexOf('.');
        CallMessages.Functions functions = await FunctionsOf(typed[..dot]).ConfigureAwait(false);
        return [.. functions.Names.Select(name => $"{functions.Program}.{name}").Where(name => name.StartsWith(typed, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];
    }

    /// <summary>Calls what the machine waits for.</summary>
    public Task<object?> Call(Machine machine)
    {
        if (machine != _machine)
        {
            // A program that is started from here is made of what was typed.
            var typed = new ProgramFile("prompt.py", machine.Image.ToBytes());
            var others = new OtherPrograms(system, node, typed, subscriber, name: null)
            {
                Prefix = $"{Guid.NewGuid():N}"[..8], Owner = subscriber,
            };
            (_machine, _calls) =
                (machine, new ProgramCalls(machine, Palladium.Limits.Default, Naming.Default, host: null, others));
        }
        return _calls!.CallHost(CancellationToken.None);
    }

    public void Answer(Task<object?> call) => _calls!.CompleteHostCall(call);

    private async Task<CallMessages.Functions> FunctionsOf(string program)
    {
        try
        {
            return await node.Ask<CallMessages.Functions>(new CallMessages.GetFunctions(program), CallTimeout.Default)
                .ConfigureAwait(false);
        }
        catch (Exception none) when (none is AskTimeoutException or Palladium.HostException)
        {
            return new CallMessages.Functions(program, IsThere: false, []);
        }
    }
}
