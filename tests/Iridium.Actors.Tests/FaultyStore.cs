using System.Collections.Concurrent;
using System.Reflection;
using Iridium.Actors.Hosting;
using Iridium.Actors.Persistence;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Actors.Tests;

/// <summary>
/// One node's connection to its store, on which a test can hold or fail operations and their replies.
/// </summary>
internal sealed class FaultyStore
{
    /// <summary>A call of a member of <see cref="IProgramStore"/>.</summary>
    public sealed record Operation(string Name, object?[] Arguments)
    {
        public ProgramCommit? Commit =>
            Arguments.OfType<ProgramCommit>().FirstOrDefault()
            ?? Arguments.OfType<IReadOnlyList<ProgramCommit>>().FirstOrDefault()?[0];

        /// <summary>The keys whose results it reads.</summary>
        public IReadOnlyList<string> Keys =>
            Name == nameof(IProgramStore.FindResultsAsync) ? (IReadOnlyList<string>)Arguments[1]! : [];
    }

    /// <summary>Runs before an operation reaches the store.</summary>
    public Func<Operation, Task> Before { get; set; } = Pass;

    /// <summary>Runs after an operation has taken effect, and before the node learns of that.</summary>
    public Func<Operation, Task> After { get; set; } = Pass;

    /// <summary>The operations that the node has started.</summary>
    public ConcurrentQueue<Operation> Operations { get; } = [];

    public static Task Pass(Operation operation) => Task.CompletedTask;

    public static Task Refuse(Operation operation) =>
        Task.FromException(new StoreUnavailableException("The store is unavailable: the connection was refused."));

    /// <summary>Makes a node use this connection.</summary>
    public void Install(IIridiumBuilder iridium, string location)
    {
        IProgramStore store = DispatchProxy.Create<IProxiedStore, Proxy>();
        ((Proxy)store).Faults = this;
        ((Proxy)store).Store = new SqlProgramStore(new StoreOptions { Location = location }, NullLogger.Instance);
        iridium.Services.AddSingleton(new ConfiguredStore(store));
    }

    /// <summary>A proxy can use the internal types of the assemblies whose interfaces it implements.</summary>
    internal interface IProxiedStore : IProgramStore, ILocalMessage;

    internal class Proxy : DispatchProxy
    {
        public FaultyStore Faults { get; set; } = null!;

        public IProgramStore Store { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Type returned = targetMethod!.ReturnType;
            if (!returned.IsAssignableTo(typeof(Task)))
                return targetMethod.Invoke(Store, args);
            return typeof(Proxy)
                .GetMethod(nameof(RunAsync))!
                .MakeGenericMethod(returned.GenericTypeArguments.FirstOrDefault() ?? typeof(object))
                .Invoke(this, [targetMethod, args]);
        }

        public async Task<T?> RunAsync<T>(MethodInfo method, object?[] arguments)
        {
            var operation = new Operation(method.Name, arguments);
            Faults.Operations.Enqueue(operation);
            await Faults.Before(operation);
            var running = (Task)method.Invoke(Store, arguments)!;
            await running;
            await Faults.After(operation);
            return running is Task<T> withResult ? await withResult : default;
        }
    }
}
