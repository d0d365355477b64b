using System.Collections.Concurrent;
using Iridium.Actors;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Tests;

/// <summary>
/// One node's connection to its database, on which a test can hold or fail transactions and their replies.
/// </summary>
internal sealed class FaultyStore
{
    /// <summary>The name of every transaction that writes to the table of nodes.</summary>
    public const string LeaseWrite = "lease";

    /// <summary>A transaction.</summary>
    /// <param name="Name">Of a write, its tag in the metrics. Of a read, the method that has started it.</param>
    /// <param name="Subject">What it is about. That of a single query is its <see cref="SqlText"/>.</param>
    public sealed record Operation(string Name, object? Subject)
    {
        public ProgramCommit? Commit => (Subject as List<PendingCommit>)?[0].Commit;

        /// <summary>The keys whose results it reads.</summary>
        public IReadOnlyList<string> Keys => Subject as IReadOnlyList<string> ?? [];

        /// <summary>The name that it looks up for an activation.</summary>
        public ProgramId? Lookup => (Subject as ProgramId[])?.Single();

        /// <summary>Whether it is a query that has this string among its arguments.</summary>
        public bool Mentions(string text) =>
            Subject is SqlText sql && sql.CopyArgumentsTo([]).Exists(one => one.Text == text);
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

    /// <summary>
    /// Fails what a node's connection holds, and all that follows. A store cannot close while a commit is held.
    /// </summary>
    public static void Disconnect(ProgramStore store) => (store.Database as Connection)?.Disconnected.TrySetResult();

    /// <summary>Makes a node use this connection.</summary>
    public void Install(IIridiumBuilder iridium, string location)
    {
        var database = new Connection(this, SqlDatabase.Create(StoreLocation.Parse(location), NullLogger.Instance));
        var store = new ProgramStore(database, new StoreOptions { Location = location }, NullLogger.Instance);
        iridium.Services.AddSingleton(new ConfiguredStore(store));
    }

    private sealed class Connection(FaultyStore faults, SqlDatabase inner)
        : SqlDatabase(inner.Location, NullLogger.Instance)
    {
        public TaskCompletionSource Disconnected { get; } = new();

        /// <summary>With so many, each commit and each lookup has its own transaction, and is held alone.</summary>
        public override int Lanes => 1024;

        public override int LanesOfTenant => Lanes;

        public override Task<T> ReadAsync<T>(
            SqlAccount account,
            Func<SqlTransaction, ValueTask<T>> body,
            object? subject,
            string operation
        ) => InterceptAsync(new Operation(operation, subject), () => base.ReadAsync(account, body, subject, operation));

        public override Task<T> WriteAsync<T>(
            SqlAccount account,
            string operation,
            Func<SqlTransaction, ValueTask<T>> body,
            object? subject
        ) =>
            InterceptAsync(new Operation(operation, subject), () => base.WriteAsync(account, operation, body, subject));

        public override bool IsRejection(Exception? cause) => inner.IsRejection(cause);

        public override ValueTask DisposeAsync() => inner.DisposeAsync();

        protected internal override Task<T> RunAsync<T>(Func<SqlTransaction, ValueTask<T>> body, bool isWrite) =>
            inner.RunAsync(body, isWrite);

        protected internal override Task ConfigureAsync() => inner.ConfigureAsync();

        protected internal override Task<bool> VacuumAsync() => inner.VacuumAsync();

        protected internal override string? Advise(Exception error) => inner.Advise(error);

        private async Task<T> InterceptAsync<T>(Operation operation, Func<Task<T>> run)
        {
            faults.Operations.Enqueue(operation);
            await WaitAsync(faults.Before);
            T result = await run();
            await WaitAsync(faults.After);
            return result;

            async Task WaitAsync(Func<Operation, Task> fault)
            {
                Task first = await Task.WhenAny(Disconnected.Task, fault(operation));
                await (first == Disconnected.Task ? Refuse(operation) : first);
            }
        }
    }
}
