using System.ComponentModel.DataAnnotations;
using Iridium.Vm.Isa;

namespace Iridium.Actors;

/// <summary>The settings of one node. They are validated when the host starts.</summary>
/// <remarks>
/// In HOCON each property is a key below <c>iridium</c>: <c>Vm.MaxHeapBytes</c> is <c>iridium.vm.max-heap-bytes</c>.
/// </remarks>
public sealed class IridiumOptions
{
    /// <summary>Identity, capacity and joining.</summary>
    public NodeOptions Node { get; set; } = new();

    /// <summary>When a node loses its programs, and when it is removed from the cluster.</summary>
    public MembershipOptions Membership { get; set; } = new();

    /// <summary>How programs are executed.</summary>
    public VmOptions Vm { get; set; } = new();

    /// <summary>The worker processes in which programs run.</summary>
    public IsolationOptions Isolation { get; set; } = new();

    /// <summary>Limits on calls and tenants.</summary>
    public LimitOptions Limits { get; set; } = new();

    /// <summary>Where named programs are kept, and for how long.</summary>
    public StoreOptions Store { get; set; } = new();

    /// <summary>The built-in host modules, which are off by default.</summary>
    public ModuleOptions Modules { get; set; } = new();

    /// <summary>How tenants' secrets are encrypted.</summary>
    public SecretOptions Secrets { get; set; } = new();

    /// <summary>Returns the settings that a worker may know.</summary>
    internal RuntimeOptions ForRuntime() =>
        new()
        {
            SliceFuel = Vm.SliceFuel,
            MaxQueuedCalls = Limits.MaxQueuedCalls,
            MaxUnclaimedResultBytes = Limits.MaxUnclaimedResultBytes,
            ResultRetention = Store.ResultRetention,
            SnapshotInterval = Store.SnapshotInterval,
            Restarts = new RestartLimits(
                Vm.Restart.MaxRestarts,
                Vm.Restart.Within,
                Vm.Restart.MinBackoff,
                Vm.Restart.MaxBackoff
            ),
        };
}

/// <summary>How tenants' secrets are encrypted. All nodes of a cluster need the same keys.</summary>
public sealed class SecretOptions
{
    /// <summary>
    /// Keys of 32 random bytes in Base64, separated by spaces. The first encrypts, and all decrypt. Without a key,
    /// secrets can be neither set nor used. A lost key loses its secrets. <c>openssl rand -base64 32</c> prints a new
    /// one.
    /// </summary>
    [SecretKeys]
    public string Keys { get; set; } = "";
}

/// <summary>A node's identity, capacity and joining.</summary>
public sealed class NodeOptions
{
    /// <summary>
    /// The node's name in the cluster. The default is made from its address, such as <c>127.0.0.1-8110</c>.
    /// </summary>
    [RegularExpression("[A-Za-z0-9._-]{1,64}", ErrorMessage = "1 to 64 of A-Z a-z 0-9 . _ -")]
    public string Alias { get; set; } = "";

    /// <summary>
    /// The cluster role of the members that run Iridium. Set it if the cluster has other members too.
    /// </summary>
    public string Role { get; set; } = "";

    /// <summary>
    /// The URL at which the outside reaches the web server that has the HTTP API, such as
    /// <c>https://iridium.example.com</c>. Links and webhooks begin with it, followed by the API's prefix. The default
    /// is the address on which this process serves the API, unless that is every interface.
    /// </summary>
    [PublicUrl]
    public string PublicUrl { get; set; } = "";

    internal ApiAddress Api => LazyInitializer.EnsureInitialized(ref field, () => new(this));

    /// <summary>
    /// Whether the node waits for a cluster that the application joins by its own means. Otherwise it runs named
    /// programs alone until then. Seed nodes, Cluster Bootstrap and <c>WithStoreMembership()</c> imply it.
    /// </summary>
    public bool AwaitCluster { get; set; }

    /// <summary>
    /// A folder in which the node records the script numbers it has used. Without one, the numbers are derived from the
    /// clock.
    /// </summary>
    public string? DataFolder { get; set; }

    /// <summary>
    /// The number of programs in memory. Above it, the least recently used durable programs are passivated.
    /// </summary>
    [Range(1, int.MaxValue)]
    public int MaxActivePrograms { get; set; } = 10_000;

    /// <summary>
    /// The bytes that active programs may reserve. 0 means 40% of the memory that .NET reports as available. With more,
    /// fewer programs are passivated, but less is left for snapshots, messages and the garbage collector.
    /// </summary>
    [Range(0, long.MaxValue)]
    public long MemoryBudgetBytes { get; set; }

    /// <remarks>The rest of the memory is for garbage, one slice's allocations, and the application.</remarks>
    internal long EffectiveMemoryBudgetBytes =>
        MemoryBudgetBytes > 0 ? MemoryBudgetBytes : (long)(0.4 * GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>
    /// The real memory that all workers together may use. It exceeds the budget, because it includes garbage and each
    /// process's own needs. By default, it leaves three tenths of the machine or the container to the node.
    /// </summary>
    internal long MaxWorkerBytes
    {
        get
        {
            if (MemoryBudgetBytes > 0)
                return (long)(1.75 * MemoryBudgetBytes);
            // In a container, .NET reports three quarters of the limit as available. It calls nine tenths a high load.
            GCMemoryInfo memory = GC.GetGCMemoryInfo();
            return (long)(
                0.7 * Math.Min(memory.TotalAvailableMemoryBytes / 0.75, memory.HighMemoryLoadThresholdBytes / 0.9)
            );
        }
    }

    /// <summary>
    /// How long an idle durable program stays in memory. Longer uses more memory; shorter causes more activations.
    /// </summary>
    [PositiveDuration]
    public TimeSpan PassivateAfter { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How many ended unnamed scripts the node keeps for lists.</summary>
    [Range(0, int.MaxValue)]
    public int MaxEndedScripts { get; set; } = 100;

    /// <summary>How long the shell's <c>!join_cluster</c> waits for a reply.</summary>
    [PositiveDuration]
    public TimeSpan JoinTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How often an unacknowledged Hello is repeated.</summary>
    [PositiveDuration]
    public TimeSpan HelloInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a list waits for other nodes.</summary>
    [PositiveDuration]
    public TimeSpan ListTimeout { get; set; } = TimeSpan.FromSeconds(2);
}

/// <summary>Limits on calls and tenants.</summary>
public sealed class LimitOptions
{
    /// <summary>The size of a call's arguments or result, or of a line, in bytes.</summary>
    [Range(1, 256 << 20)]
    public int MaxPayloadBytes { get; set; } = RuntimeOptions.DefaultPayloadBytes;

    /// <summary>
    /// How long a caller waits by default, whether it is a client or a program. A timeout ends the waiting, not the
    /// call.
    /// </summary>
    [PositiveDuration]
    public TimeSpan CallTimeout { get; set; } = RuntimeOptions.DefaultCallTimeout;

    /// <summary>The calls or lines that one program queues. Further ones wait at their senders.</summary>
    [Range(1, int.MaxValue)]
    public int MaxQueuedCalls { get; set; } = RuntimeOptions.Default.MaxQueuedCalls;

    /// <summary>
    /// The calls that one tenant's clients may have in flight on this node; a large call counts once per 8 KB. Further
    /// callers wait.
    /// </summary>
    /// <remarks>
    /// Calls to a single program can take five eighths of them, so that a blocked program does not stop the others.
    /// </remarks>
    [Range(1, int.MaxValue)]
    public int MaxPendingCalls { get; set; } = 10_000;

    /// <summary>
    /// The size of one tenant's code, state, results and unfinished work. Its history can take as many bytes as that. A
    /// tenant can have another limit, and the default tenant has none.
    /// </summary>
    [Range(1, long.MaxValue)]
    public long MaxStoredBytesPerTenant { get; set; } = 1L << 30;

    /// <summary>
    /// The memory that one tenant's programs may reserve on this node. 0 means a quarter of
    /// <see cref="NodeOptions.MemoryBudgetBytes"/>. More lets a tenant keep more programs active, and lets fewer
    /// tenants fill the node. A tenant can have another limit, and the default tenant has none.
    /// </summary>
    [Range(0, long.MaxValue)]
    public long MaxMemoryBytesPerTenant { get; set; }

    /// <summary>
    /// One tenant's running jobs, unless the tenant has another limit. The default tenant has none.
    /// </summary>
    [Range(1, int.MaxValue)]
    public int MaxConcurrentJobsPerTenant { get; set; } = 10;

    /// <summary>
    /// The host calls that one tenant may have in flight on this node, unless the tenant has another limit.
    /// </summary>
    [Range(1, int.MaxValue)]
    public int MaxConcurrentHostCalls { get; set; } = 100;

    /// <summary>
    /// The asyncio tasks of one program, including its async calls. One more raises <c>iridium.LimitExceeded</c>.
    /// </summary>
    [Range(100, int.MaxValue)]
    public int MaxTasks { get; set; } = 20_000;

    /// <summary>
    /// The asyncio timers of one program, such as sleeps, and separately those of <c>send</c> and <c>schedule</c>. One
    /// more raises <c>iridium.LimitExceeded</c>.
    /// </summary>
    [Range(100, int.MaxValue)]
    public int MaxTimers { get; set; } = 20_000;

    /// <summary>
    /// The host functions and other programs that one program's tasks await at once. One more raises
    /// <c>iridium.LimitExceeded</c>.
    /// </summary>
    [Range(1, int.MaxValue)]
    public int MaxHostCallsInFlight { get; set; } = 10_000;

    /// <summary>
    /// The bytes of results that have arrived while a program is busy, and that no task has taken yet. A further result
    /// is dropped, and its task gets <c>iridium.LimitExceeded</c>.
    /// </summary>
    [Range(1, int.MaxValue)]
    public int MaxUnclaimedResultBytes { get; set; } = RuntimeOptions.Default.MaxUnclaimedResultBytes;

    /// <summary>
    /// How long a program waits for a host function before it gets an error, up to 24 days. A pending call, such as an
    /// approval, has its own timeout.
    /// </summary>
    [PositiveDuration]
    public TimeSpan HostCallTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <remarks>The system's timers reject a longer time.</remarks>
    internal TimeSpan EffectiveHostCallTimeout =>
        HostCallTimeout.TotalDays > 24 ? TimeSpan.FromDays(24) : HostCallTimeout;

    /// <summary>How long an HTTP request can take, whatever timeout its program gives it.</summary>
    internal TimeSpan LongestHttpTimeout =>
        HostCallTimeout.TotalMinutes > 5 ? EffectiveHostCallTimeout : TimeSpan.FromMinutes(5);
}

/// <summary>Where named programs are kept, and for how long. All nodes of a cluster must use the same store.</summary>
public sealed class StoreOptions
{
    /// <summary>
    /// A SQLite file, for the nodes of one machine; <c>:memory:</c>, for one node or a test; or a PostgreSQL connection
    /// string or <c>postgres://</c> URL. Without a store the node runs only unnamed scripts.
    /// </summary>
    public string Location { get; set; } = "";

    /// <summary>What the application has passed to <c>UsePostgreSql</c>.</summary>
    internal Action<Npgsql.NpgsqlDataSourceBuilder>? ConfigureDataSource { get; set; }

    /// <summary>
    /// How much computation a program may have to repeat after a failure. Large programs take snapshots less often.
    /// Longer delays recovery; shorter loads the store.
    /// </summary>
    [PositiveDuration]
    public TimeSpan SnapshotInterval { get; set; } = RuntimeOptions.Default.SnapshotInterval;

    /// <summary>How long history and output are kept. Enough to recover is always kept.</summary>
    [PositiveDuration]
    public TimeSpan HistoryRetention { get; set; } = TimeSpan.FromDays(7);

    /// <summary>
    /// The bytes of snapshots and journal entries that are kept per program. Enough to recover is always kept.
    /// </summary>
    [Range(0, int.MaxValue)]
    public int MaxHistoryBytes { get; set; } = 4 << 20;

    /// <summary>
    /// The further bytes per program that keep the history of failed calls for <see cref="HistoryRetention"/>, whatever
    /// <see cref="MaxHistoryBytes"/> says. Once they are used up, later failures are kept only like other history.
    /// A call that waits keeps up to as many bytes of its history, however old, so that a retry can move it.
    /// </summary>
    [Range(0, int.MaxValue)]
    public int MaxPinnedHistoryBytes { get; set; } = 32 << 20;

    /// <summary>The characters of output that are kept per program.</summary>
    [Range(0, int.MaxValue)]
    public int MaxOutputCharacters { get; set; } = 1 << 20;

    /// <summary>
    /// How long idempotency keys and the results of sent calls are kept. A retry after this time runs the call again.
    /// </summary>
    [PositiveDuration]
    public TimeSpan ResultRetention { get; set; } = RuntimeOptions.Default.ResultRetention;

    /// <summary>
    /// How long a program that has ended keeps its name and data. It keeps them for <see cref="ResultRetention"/> at
    /// least. A job that has ended is kept as long, and so is the hash of a deleted program's name.
    /// </summary>
    [PositiveDuration]
    public TimeSpan EndedRetention { get; set; } = TimeSpan.FromDays(7);

    /// <summary>
    /// How many of a deployment's latest versions are always kept. An older one is deleted once no program has been on
    /// it for <see cref="HistoryRetention"/>. More keeps more old source to look at; a rollback needs two.
    /// </summary>
    [Range(2, int.MaxValue)]
    public int KeptVersions { get; set; } = 10;

    /// <summary>
    /// How many ids a tenant keeps, outside its quotas, after their events have left the log. Each of its webhooks
    /// keeps another tenth of this. An event that is repeated after its id has been removed runs again. It also
    /// limits the hashes of deleted programs' names.
    /// </summary>
    [Range(10, int.MaxValue)]
    public int MaxEventIds { get; set; } = 1_000_000;
}

/// <summary>The worker processes in which programs run. See <see cref="TenantIsolation"/>.</summary>
public sealed class IsolationOptions
{
    private Confinement? _confinement;

    /// <summary>
    /// Where the programs of a tenant run, unless it has a setting of its own: <c>dedicated</c> (a worker for each
    /// tenant), <c>shared:NAME</c> (one worker for all), or <c>in-process</c> (the node itself, which is fastest and
    /// protects nothing).
    /// </summary>
    [RegularExpression(
        "dedicated|in-process|shared:[A-Za-z0-9._-]{1,64}",
        ErrorMessage = "dedicated, in-process or shared:NAME"
    )]
    public string Default { get; set; } = "dedicated";

    /// <summary>
    /// What the node does on a system that cannot confine its workers (Linux can). With <c>required</c> it does not
    /// start, and with <c>preferred</c> it logs a warning. In an application whose environment is not
    /// <c>Development</c>, the default is <c>required</c>.
    /// </summary>
    public Confinement Confinement
    {
        get => _confinement ?? Confinement.Preferred;
        set => _confinement = value;
    }

    /// <summary>Whether <see cref="Confinement"/> has been set.</summary>
    internal bool HasConfinement => _confinement is not null;

    /// <summary>
    /// The CPU time that a worker may spend on one step of a program before it is ended. A plan, a restore or a search
    /// of the debugger may take ten times as long. An upgrade is one step, so raise this together with
    /// <see cref="VmOptions.MaxCallFuel"/>.
    /// </summary>
    [PositiveDuration]
    public TimeSpan Deadline { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The number of workers that run at once, if the memory allows that many. Further tenants wait in turn.
    /// </summary>
    [Range(1, int.MaxValue)]
    public int MaxWorkers { get; set; } = 512;

    /// <summary>
    /// How long a worker without programs is kept. Less saves memory; more spares a returning tenant the start of a
    /// process.
    /// </summary>
    [PositiveDuration]
    public TimeSpan IdleTimeout { get; set; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Whether the node keeps one more worker ready, so that a tenant's first call does not wait for a process to
    /// start.
    /// </summary>
    public bool KeepsSpare { get; set; } = true;

    /// <summary>
    /// The executable to start as a worker: any .NET application that contains this build of Iridium and supports
    /// startup hooks. Set it only if the node says that it cannot start a worker by itself.
    /// </summary>
    public string WorkerPath { get; set; } = "";
}

/// <summary>What a node does if the operating system cannot confine its workers.</summary>
public enum Confinement
{
    /// <summary>It logs a warning. Workers still have their limits of memory and time.</summary>
    Preferred = 0,

    /// <summary>It refuses to start.</summary>
    Required = 1,
}

/// <summary>How programs are executed.</summary>
public sealed class VmOptions
{
    /// <summary>Whether hot code is compiled to machine code. It behaves the same either way.</summary>
    public bool Jit { get; set; } = true;

    /// <summary>
    /// The number of busy programs that one worker runs at the same time. Short calls have threads of their own. The
    /// default is one fewer than the machine has cores.
    /// </summary>
    [Range(1, 1024)]
    public int Threads { get; set; } = Math.Max(1, Environment.ProcessorCount - 1);

    /// <summary>The fuel of one slice. More makes switching cheaper; less lets other programs run sooner.</summary>
    [Range(1, int.MaxValue)]
    public int SliceFuel { get; set; } = RuntimeOptions.Default.SliceFuel;

    /// <summary>The bytes that one program's heap may hold, unless its tenant has another limit.</summary>
    [Range(Limits.InitialHeapBytes, int.MaxValue)]
    public int MaxHeapBytes { get; set; } = RuntimeOptions.DefaultHeapBytes;

    /// <summary>The 4-byte slots that an assembly program's stack may hold.</summary>
    [Range(1, int.MaxValue)]
    public int MaxStackSlots { get; set; } = 524_288;

    /// <summary>
    /// The fuel for one call, unless the tenant has another limit. A call that needs more fails, and the program
    /// continues.
    /// </summary>
    [Range(1, long.MaxValue)]
    public long MaxCallFuel { get; set; } = 1_000_000_000;

    /// <summary>Limits on output.</summary>
    public OutputOptions Output { get; set; } = new();

    /// <summary>
    /// Limits on the restarts of a one-shot program that has a restart policy, as with <c>!spawn --restart</c>.
    /// </summary>
    public RestartOptions Restart { get; set; } = new();
}

/// <summary>Limits on what a program prints.</summary>
public sealed class OutputOptions
{
    /// <summary>The sustained characters per second. A program that prints faster is slowed; nothing is lost.</summary>
    [Range(1, int.MaxValue)]
    public int Rate { get; set; } = 65_536;

    /// <summary>The characters that a program may print at once after a pause.</summary>
    [Range(1, int.MaxValue)]
    public int Burst { get; set; } = 65_536;

    /// <summary>
    /// The bytes of UTF-8 that one call, or one run of an unnamed script, may print. Durable scripts have no such
    /// limit.
    /// </summary>
    [Range(1, int.MaxValue)]
    public int Total { get; set; } = 256 << 20;
}

/// <summary>Limits on the restarts that a <see cref="RestartPolicy"/> asks for.</summary>
public sealed class RestartOptions
{
    /// <summary>
    /// The number of restarts within <see cref="Within"/> after which the script stays down. Erlang's supervisors allow
    /// 1 in 5 seconds, and Elixir's 3.
    /// </summary>
    [Range(0, int.MaxValue)]
    public int MaxRestarts { get; set; } = RuntimeOptions.Default.Restarts.MaxRestarts;

    /// <summary>The window in which restarts are counted.</summary>
    [PositiveDuration]
    public TimeSpan Within { get; set; } = RuntimeOptions.Default.Restarts.Within;

    /// <summary>The delay before the first restart. It doubles with each further one.</summary>
    [PositiveDuration]
    public TimeSpan MinBackoff { get; set; } = RuntimeOptions.Default.Restarts.MinBackoff;

    /// <summary>The longest delay before a restart.</summary>
    [PositiveDuration]
    public TimeSpan MaxBackoff { get; set; } = RuntimeOptions.Default.Restarts.MaxBackoff;
}

/// <summary>The built-in host modules.</summary>
public sealed class ModuleOptions
{
    /// <summary>Whether programs can import <c>kv</c>: values that the programs of a tenant share.</summary>
    public bool Kv { get; set; }

    /// <summary>The module <c>iridium.http</c>.</summary>
    public HttpOptions Http { get; set; } = new();
}

/// <summary>What programs may request with <c>iridium.http</c>, and how the node sends it.</summary>
public sealed class HttpOptions
{
    /// <summary>
    /// The allowed public hosts, separated by spaces: <c>api.example.com</c> for the default ports,
    /// <c>example.com:8443</c> for one port, <c>*.example.com</c> for all subdomains, <c>*</c> for every public host
    /// and port. A tenant's <see cref="Grants.HttpHosts"/> replace them. A private address needs
    /// <see cref="Grants.PrivateHosts"/>.
    /// </summary>
    public string AllowedHosts { get; set; } = "";

    /// <summary>
    /// The proxy for all requests, such as <c>http://user:password@proxy:3128</c>; empty for none. The node looks each
    /// host up itself, and asks the proxy for a tunnel (<c>CONNECT</c>) to the address that it has checked.
    /// </summary>
    [Proxy]
    public string Proxy { get; set; } = "";

    /// <summary>
    /// The hosts that are reached without the proxy, separated by spaces, and written as in
    /// <see cref="Grants.PrivateHosts"/>. This grants nothing.
    /// </summary>
    [PrivateHosts]
    public string ProxyBypass { get; set; } = "";

    /// <summary>The size of a request's or response's body, in bytes.</summary>
    [Range(1, int.MaxValue)]
    public int MaxBytes { get; set; } = 1_000_000;

    /// <summary>
    /// How long a request of <c>iridium.http</c> or <c>urlopen</c> can take without a <c>timeout</c> of its own. No
    /// request takes more than five minutes, or <see cref="LimitOptions.HostCallTimeout"/> if that is longer.
    /// </summary>
    [PositiveDuration]
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(10);
}

/// <summary>Requires the form of <see cref="HttpOptions.Proxy"/>, whose value no message shows.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class ProxyAttribute : ValidationAttribute
{
    public ProxyAttribute() => ErrorMessage = "empty, or a URL without a path, such as http://proxy.internal:3128";

    public override bool IsValid(object? value) =>
        value is ""
        || (
            Uri.TryCreate(value as string, UriKind.Absolute, out Uri? url)
            && url is { Scheme: "http" or "https", PathAndQuery: "/" }
        );
}

/// <summary>Requires the form of <see cref="HttpOptions.ProxyBypass"/>.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class PrivateHostsAttribute : ValidationAttribute
{
    public PrivateHostsAttribute() => ErrorMessage = $"items separated by spaces, each {HostPattern.PrivateExamples}";

    public override bool IsValid(object? value) =>
        value is string hosts
        && hosts.Split(' ', StringSplitOptions.RemoveEmptyEntries).All(HostPattern.IsValidPrivate);
}

/// <summary>Requires the form of <see cref="SecretOptions.Keys"/>. No message shows such a setting's value.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class SecretKeysAttribute : ValidationAttribute
{
    /// <summary>The key size of AES-256, with which secrets are encrypted.</summary>
    public const int KeyBytes = 32;

    public SecretKeysAttribute() =>
        ErrorMessage = "keys of 32 bytes in Base64, separated by spaces, as `openssl rand -base64 32` prints one";

    public override bool IsValid(object? value) =>
        value is string keys && keys.Split(' ', StringSplitOptions.RemoveEmptyEntries).All(IsKey);

    private static bool IsKey(string text) =>
        System.Buffers.Text.Base64.IsValid(text, out int bytes) && bytes == KeyBytes;
}

/// <summary>Requires a <see cref="TimeSpan"/> above zero.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class PositiveDurationAttribute : ValidationAttribute
{
    public PositiveDurationAttribute() => ErrorMessage = "a duration above zero, such as 500ms or 10s";

    public override bool IsValid(object? value) => value is TimeSpan duration && duration > TimeSpan.Zero;
}
