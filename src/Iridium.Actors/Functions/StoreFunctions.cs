using Akka.Actor;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;

namespace Iridium.Actors;

/// <summary>
/// The module <c>store</c>: values that the programs of a group share. A program of the group keeps them, so they are
/// there on all nodes, change one call at a time, and outlive their node where there is a store of programs.
/// </summary>
/// <param name="node">The node actor.</param>
internal sealed class StoreFunctions(Func<IActorRef> node)
{
    public const string Name = "iridium.store";

    private static readonly ValueReader Reader = ValueReader.For(Naming.Default);

    private static readonly Lazy<ProgramFile> Program = new(() => new ProgramFile("store.py", PythonScript.Compile(
        """
        values = {}

        def get(key, default): return values.get(key, default)

        def put(key, value): values[key] = value

        def add(key, number):
            values[key] = values.get(key, 0) + (1 if number is None else number)
            return values[key]

        def remove(key): return values.pop(key, None)

        def keys(): return list(values)
        """, "store.py").Image!));

    public void AddTo(HostFunctions host) => host
        .Add("store.get", (string key, object? @default = null, IdempotencyKey call = default) =>
            Call(call, "get", key, @default))
        .Add("store.set", (string key, object? value, IdempotencyKey call) => Call(call, "put", key, value))
        .Add("store.add", (string key, object? number = null, IdempotencyKey call = default) => Call(call, "add", key, number))
        .Add("store.remove", (string key, IdempotencyKey call) => Call(call, "remove", key))
        .Add("store.keys", (IdempotencyKey call) => Call(call, "keys"));

    private async Task<object?> Call(IdempotencyKey key, string function, params object?[] arguments)
    {
        // What a program asks for again, since its node died, is known by its number, and done once.
        var call = new CallMessages.Call(
            ProgramName.In(key.Tenant, Name), key.Number, function, ProgramCalls.Arguments(Reader, arguments),
            CallTimeout.Default, [])
        {
            From = $"{key.Program:N}",
        };
        CallMessages.IAnswer answer = await Ask<CallMessages.IAnswer>(call).ConfigureAwait(false);
        if (answer is CallMessages.Failed { Reason: CallFailure.NoSuchProgram })
        {
            // The first who wants it starts it.
            var start = new CallMessages.Start(call.Program, Program.Value) { IsDurable = true };
            if (await Ask<IIridiumMessage>(start).ConfigureAwait(false) is CallMessages.StartFailed failed)
                throw new HostException($"there is no store: {failed.Detail}");
            answer = await Ask<CallMessages.IAnswer>(call).ConfigureAwait(false);
        }
        return answer is CallMessages.Returned returned
            ? new CallData(returned.Value) : throw new HostException(((CallMessages.Failed)answer).Message);
    }

    private async Task<T> Ask<T>(object question)
    {
        try
        {
            return await node().Ask<T>(question, CallTimeout.Default).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            throw new HostException("the store did not answer in time");
        }
    }
}
