using System.Collections;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Iridium.Runtime.Confinement;

/// <summary>
/// Confines the calling process on Linux, without privileges. The seccomp filter is the boundary. The other measures
/// bound what the allowed calls can take, and limit the damage of a fault in the filter.
/// </summary>
internal static class LinuxConfinement
{
    /// <summary>Tells a worker that it has started itself again. It has the failure of Landlock, if any.</summary>
    private const string RestartedVariable = "IRIDIUM_WORKER_RESTARTED";

    private const string Threads = "/proc/self/task";

    /// <summary>Workers yield to the node, so that its heartbeats are never late.</summary>
    private const int Niceness = 5;

    /// <summary>A long computation yields further, to about a tenth of the share of another tenant's call.</summary>
    private const int ComputationNiceness = 10;

    // The values are those of linux/prctl.h, asm/signal.h and asm-generic/resource.h.
    private const int PrSetParentDeathSignal = 1;
    private const int PrSetNoNewPrivileges = 38;
    private const int SigKill = 9;
    private const int RlimitFileSize = 1;
    private const int RlimitCore = 4;
    private const int RlimitAddressSpace = 9;

    // These system calls are recent enough to have the same numbers on all architectures.
    private const int LandlockCreateRuleset = 444;
    private const int LandlockRestrictSelf = 446;

    /// <summary>Why this system cannot confine a process; null if it may be able to.</summary>
    public static string? Obstacle =>
        !OperatingSystem.IsLinux() ? "workers are confined only on Linux"
        : SystemCallFilter.AuditValueOf(RuntimeInformation.ProcessArchitecture) is null
            ? "workers are confined only on x86-64 and ARM64"
        : null;

    /// <summary>The limit that <c>ulimit -v</c> has set for this process and its children; null without one.</summary>
    public static long? AddressSpaceLimit
    {
        get
        {
            long[] limits = [0, 0];
            bool isKnown = OperatingSystem.IsLinux() && getrlimit(RlimitAddressSpace, limits) == 0;
            return isKnown && limits[0] > 0 ? limits[0] : null;
        }
    }

    private static bool IsGlibc =>
        NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "gnu_get_libc_version", out _);

    private static bool IsX64 => RuntimeInformation.ProcessArchitecture == Architecture.X64;

    /// <summary>
    /// Restricts the process, unless that has been done. Most of these restrictions apply only to the calling thread
    /// and to those that it starts. A process that has other threads already therefore starts its program again.
    /// </summary>
    /// <param name="parent">The node's process id.</param>
    /// <returns>Null if the restrictions are in place; otherwise why they are not.</returns>
    public static string? Restrict(int parent, long addressSpaceBytes)
    {
        // The signal is sent when the thread that started this process ends. If that has happened already, none will
        // come.
        prctl(PrSetParentDeathSignal, SigKill, 0, 0, 0);
        if (getppid() != parent)
            _exit(0);
        if (Environment.GetEnvironmentVariable(RestartedVariable) is { } earlier)
            return earlier is "" ? null : earlier;
        if (!Directory.Exists(Threads))
            return "/proc is not mounted";
        OfferToOomKiller();
        _ = nice(Niceness);
        // Ctrl+C signals a whole process group, and a node that is stopping still needs its workers.
        _ = setpgid(0, 0);
        if (prctl(PrSetNoNewPrivileges, 1, 0, 0, 0) != 0)
            return Failure("prctl(PR_SET_NO_NEW_PRIVS)");
        DropCapabilities();
        // The worker may serve without Landlock, so the other restrictions must follow.
        string? refusal = TryForbidChanges() ? null : Failure("Landlock");
        CloseInheritedDescriptors();
        addressSpaceBytes = Math.Min(addressSpaceBytes, AddressSpaceLimit ?? long.MaxValue);
        bool isAlone = Directory.GetDirectories(Threads).Length == 1;
        return isAlone ? Limit(addressSpaceBytes) ?? refusal : Restart(addressSpaceBytes, refusal);
    }

    /// <summary>
    /// Installs the filter on all threads. The process can load no further code, and start no further thread.
    /// </summary>
    /// <returns>Null if it is installed; otherwise why it is not.</returns>
    public static string? InstallFilter()
    {
        // SECCOMP_SET_MODE_FILTER and SECCOMP_FILTER_FLAG_TSYNC in linux/seccomp.h.
        const int SetModeFilter = 1;
        const int AllThreads = 1;
        FilterInstruction[] filter = SystemCallFilter.Build(
            RuntimeInformation.ProcessArchitecture,
            Environment.ProcessId,
            isMusl: !IsGlibc
        );
        var pinned = GCHandle.Alloc(filter, GCHandleType.Pinned);
        try
        {
            long[] program = [filter.Length, pinned.AddrOfPinnedObject()];
            return syscall(IsX64 ? 317 : 277, SetModeFilter, AllThreads, program) == 0 ? null : Failure("seccomp");
        }
        finally
        {
            pinned.Free();
        }
    }

    /// <summary>
    /// Keeps <c>malloc</c> from using up a limited address space. It would reserve 512 MiB for each processor.
    /// </summary>
    public static void ConserveAddressSpace()
    {
        const int MaxArenas = -8;
        if (AddressSpaceLimit is not null && IsGlibc)
            _ = mallopt(MaxArenas, 2);
    }

    /// <summary>Lowers the priority of the calling thread for good. The filter forbids this call.</summary>
    public static void YieldToCalls() => _ = nice(ComputationNiceness);

    /// <summary>Ends the process at once. A regular exit would need threads and files.</summary>
    public static void Exit(int code) => _exit(code);

    private static string Failure(string call) => $"{call} failed: {Marshal.GetLastPInvokeErrorMessage()}";

    private static IEnumerable<string> VariablesOf(IDictionary variables)
    {
        foreach (DictionaryEntry variable in variables)
            yield return $"{variable.Key}={variable.Value}";
    }

    private static string? Limit(long addressSpaceBytes) =>
        setrlimit(RlimitCore, [0, 0]) == 0
        && setrlimit(RlimitFileSize, [0, 0]) == 0
        && setrlimit(RlimitAddressSpace, [addressSpaceBytes, addressSpaceBytes]) == 0
            ? null
            : Failure("setrlimit");

    /// <returns>Why the program has not been started again.</returns>
    private static string Restart(long addressSpaceBytes, string? refusal)
    {
        // Each argument ends with a zero, so the last part is empty. It becomes the null that ends the list.
        string?[] arguments = File.ReadAllText("/proc/self/cmdline").Split('\0');
        arguments[^1] = null;
        string restarted = $"{RestartedVariable}={refusal}";
        string?[] environment = [.. VariablesOf(Environment.GetEnvironmentVariables()), restarted, null];
        string program = Environment.ProcessPath!;
        // The running .NET may have reserved more address space than the limit, so the call is compiled before it is
        // set.
        _ = execve("", [null], [null]);
        if (Limit(addressSpaceBytes) is { } failure)
            return failure;
        _ = execve(program, arguments, environment);
        return Failure("execve");
    }

    /// <summary>
    /// A descriptor that closes at <c>execve</c> cannot have been inherited. It is one of .NET, which still needs it.
    /// </summary>
    private static void CloseInheritedDescriptors()
    {
        // F_GETFD in asm-generic/fcntl.h. Its only flag is FD_CLOEXEC.
        const int GetFlags = 1;
        foreach (string entry in Directory.GetFileSystemEntries("/proc/self/fd"))
        {
            int descriptor = int.Parse(Path.GetFileName(entry), CultureInfo.InvariantCulture);
            if (descriptor > 2 && fcntl(descriptor, GetFlags) == 0)
                _ = close(descriptor);
        }
    }

    /// <summary>When the machine runs out of memory, the kernel ends a worker before it ends the node.</summary>
    private static void OfferToOomKiller()
    {
        try
        {
            File.WriteAllText("/proc/self/oom_score_adj", "1000");
        }
        catch (Exception denied) when (denied is IOException or UnauthorizedAccessException)
        {
            // The node still ends a worker that exceeds its memory.
        }
    }

    /// <summary>
    /// Keeps only the capabilities with which root reads the application's files, which the filter makes useless.
    /// </summary>
    private static void DropCapabilities()
    {
        const uint Version3 = 0x2008_0522;
        const uint ReadsAnyFile = 0b110;
        uint[] header = [Version3, 0];
        // These are the effective, permitted and inheritable sets, first their low halves and then their high ones.
        var sets = new uint[6];
        if (syscall(IsX64 ? 125 : 90, header, sets) == 0)
            syscall(IsX64 ? 126 : 91, header, [sets[0] & ReadsAnyFile, sets[1] & ReadsAnyFile, 0, 0, 0, 0]);
    }

    /// <summary>
    /// Uses Landlock, where the kernel has it, to forbid changing files, TCP, and signals to other processes.
    /// </summary>
    /// <returns>False if the kernel has it, and has refused the rules.</returns>
    private static bool TryForbidChanges()
    {
        // LANDLOCK_CREATE_RULESET_VERSION in linux/landlock.h.
        const int ReturnVersion = 1;
        long version = syscall(LandlockCreateRuleset, 0, 0, ReturnVersion);
        if (version < 1)
            return true;
        // A ruleset without rules forbids every right that it handles. The rights are those of linux/landlock.h.
        const long WritesCreatesAndRemoves = 0x1FF2;
        long truncates = version >= 3 ? 0x4000 : 0;
        long bindsAndConnects = version >= 4 ? 0b11 : 0;
        long reachesOtherProcesses = version >= 6 ? 0b11 : 0;
        long[] handled = [WritesCreatesAndRemoves | truncates, bindsAndConnects, reachesOtherProcesses];
        long ruleset = syscall(LandlockCreateRuleset, handled, handled.Length * sizeof(long), 0);
        if (ruleset < 0 || syscall(LandlockRestrictSelf, ruleset, 0, 0) != 0)
            return false;
        _ = close((int)ruleset);
        return true;
    }

    [DllImport("libc", SetLastError = true)]
    private static extern int prctl(int option, long second, long third, long fourth, long fifth);

    [DllImport("libc")]
    private static extern int getppid();

    [DllImport("libc")]
    private static extern int setpgid(int process, int group);

    [DllImport("libc")]
    private static extern int fcntl(int descriptor, int command);

    [DllImport("libc")]
    private static extern int close(int descriptor);

    [DllImport("libc")]
    private static extern int nice(int increment);

    [DllImport("libc")]
    private static extern int mallopt(int parameter, int value);

    [DllImport("libc")]
    private static extern int getrlimit(int resource, [Out] long[] limits);

    [DllImport("libc", SetLastError = true)]
    private static extern int setrlimit(int resource, long[] limits);

    [DllImport("libc", SetLastError = true, BestFitMapping = false)]
    private static extern int execve(
        [MarshalAs(UnmanagedType.LPUTF8Str)] string path,
        [MarshalAs(UnmanagedType.LPArray, ArraySubType = UnmanagedType.LPStr)] string?[] arguments,
        [MarshalAs(UnmanagedType.LPArray, ArraySubType = UnmanagedType.LPStr)] string?[] environment
    );

    [DllImport("libc")]
    private static extern void _exit(int code);

    [DllImport("libc", SetLastError = true)]
    private static extern long syscall(long number, long first, long second, long third);

    [DllImport("libc", SetLastError = true)]
    private static extern long syscall(long number, long[] first, long second, long third);

    [DllImport("libc", SetLastError = true)]
    private static extern long syscall(long number, long first, long second, long[] third);

    [DllImport("libc", SetLastError = true)]
    private static extern long syscall(long number, uint[] header, [In, Out] uint[] sets);
}
