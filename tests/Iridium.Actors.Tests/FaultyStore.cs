using System.Collections.Concurrent;
using System.Reflection;
using Iridium.Actors.Hosting;
using Iridium.Actors.Persistence;
using Iridium.Actors.Persistence.Sql;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Actors.Tests;

/// <summary>
/// One node's connection to its store, on which a test can hold or fail operations and their replies.
/// </summary>
internal sealed class FaultyStore
{
    /// <summary>The name of every operation that writes to the table of nodes.</summary>
    public const string LeaseWrite = nameof(LeaseWrite);

    /// <summary>A call of a member of <see cref="IProgramStore"/>, or a transaction on the table of nodes.</summary>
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

    private async Task<T?> RunAsync<T>(Operation operation, Func<Task> start)
    {
        Operations.Enqueue(operation);
        await Before(operation);
        Task running = start();
        await running;
        await After(operation);
        return running is Task<T> withResult ? await withResult : default;
    }

    /// <summary>A proxy can use the internal types of the assemblies whose interfaces it implements.</summary>
    internal interface IProxiedStore : IProgramStore, ILocalMessage;

    internal class Proxy : DispatchProxy
    {
        private LeaseTable? _leases;

        public FaultyStore Faults { get; set; } = null!;

        public IProgramStore Store { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (targetMethod!.ReturnType == typeof(LeaseTable))
                return _leases ??= new LeaseTable(new FaultyDatabase(Faults, Store.Database));
            Type returned = targetMethod.ReturnType;
            if (!returned.IsAssignableTo(typeof(Task)))
                return targetMethod.Invoke(Store, args);
            return typeof(Proxy)
                .GetMethod(nameof(RunAsync))!
                .MakeGenericMethod(returned.GenericTypeArguments.FirstOrDefault() ?? typeof(object))
                .Invoke(this, [targetMethod, args]);
        }

        public Task<T?> RunAsync<T>(MethodInfo method, object?[] arguments) =>
            Faults.RunAsync<T>(new Operation(method.Name, arguments), () => (Task)method.Invoke(Store, arguments)!);
    }

    private sealed class FaultyDatabase(FaultyStore faults, SqlDatabase inner)
        : SqlDatabase(inner.Location, NullLogger.Instance)
    {
        public override bool IsRejection(Exception? cause) => inner.IsRejection(cause);

        public override ValueTask DisposeAsync() => default;

        protected override Task<T> RunAsync<T>(Func<SqlTransaction, ValueTask<T>> body, bool isWrite) =>
            faults.RunAsync<T>(new Operation(isWrite ? LeaseWrite : "LeaseRead", []), () =>
                isWrite ? inner.WriteAsync("lease", body) : inner.ReadAsync(body)
            )!;

        protected override Task ConfigureAsync() => Task.CompletedTask;

        protected override Task<bool> VacuumAsync() => Task.FromResult(false);

        protected override string? Advise(Exception error) => null;
    }
}
