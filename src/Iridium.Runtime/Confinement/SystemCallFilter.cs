using System.Runtime.InteropServices;

namespace Iridium.Runtime.Confinement;

/// <summary>One instruction of a classic BPF program, as <c>struct sock_filter</c> in <c>linux/filter.h</c>.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct FilterInstruction(ushort Code, byte IfTrue, byte IfFalse, uint Operand);

/// <summary>Builds the seccomp program of a worker. It allows 25 system calls, none of which takes a path.</summary>
internal static class SystemCallFilter
{
    public const ushort Load = 0x20;
    public const ushort JumpIfEqual = 0x15;
    public const ushort JumpIfAnyBit = 0x45;
    public const ushort Return = 0x06;

    public const uint Allow = 0x7FFF_0000;

    /// <summary>
    /// The call fails with <c>ENOSYS</c>. .NET and the C library tolerate that where they only probe.
    /// </summary>
    public const uint Deny = 0x0005_0000 | 38;

    // The offsets in struct seccomp_data. Arguments have eight bytes, and the kernel uses the low four of these.
    private const uint NumberOffset = 0;
    private const uint ArchitectureOffset = 4;
    private const uint FirstArgumentOffset = 16;
    private const uint ArgumentBytes = 8;

    /// <summary><c>MAP_SHARED</c>, <c>MAP_GROWSDOWN</c>, <c>MAP_LOCKED</c> and <c>MAP_HUGETLB</c>.</summary>
    private const uint ForbiddenMappings = 0x1 | 0x100 | 0x2000 | 0x4_0000;

    /// <summary><c>FUTEX_REQUEUE_PRIVATE</c>, with which musl, and not glibc, signals a condition variable.</summary>
    private const uint FutexRequeue = 131;

    /// <summary>
    /// <c>FUTEX_WAIT</c>, <c>FUTEX_WAKE</c>, and <c>FUTEX_WAIT_BITSET</c> with either clock, all private.
    /// Priority inheritance, which is not among them, has had exploitable bugs (CVE-2014-3153, CVE-2021-3347).
    /// </summary>
    private static readonly uint[] FutexOperations = [128, 129, 137, 393];

    /// <summary>
    /// <c>MADV_DONTNEED</c>, <c>MADV_FREE</c>, <c>MADV_DONTDUMP</c> and <c>MADV_DODUMP</c>, with which .NET and
    /// <c>malloc</c> give pages back. Other advice reaches the page cache, huge pages and the merging of pages.
    /// </summary>
    private static readonly uint[] MemoryAdvice = [4, 8, 16, 17];

    /// <summary>The allowed calls, with their numbers on x86-64 and on ARM64.</summary>
    public static readonly (string Name, uint X64, uint Arm64)[] Calls =
    [
        ("futex", 202, 98),
        ("read", 0, 63),
        ("write", 1, 64),
        ("sched_yield", 24, 124),
        ("clock_gettime", 228, 113),
        ("clock_nanosleep", 230, 115),
        ("mmap", 9, 222),
        ("mprotect", 10, 226),
        ("munmap", 11, 215),
        ("madvise", 28, 233),
        ("brk", 12, 214),
        ("membarrier", 324, 283),
        ("rt_sigaction", 13, 134),
        ("rt_sigprocmask", 14, 135),
        ("rt_sigreturn", 15, 139),
        ("sigaltstack", 131, 132),
        ("restart_syscall", 219, 128),
        ("tgkill", 234, 131),
        ("getpid", 39, 172),
        ("gettid", 186, 178),
        ("getrandom", 318, 278),
        ("sched_getaffinity", 204, 123),
        ("close", 3, 57),
        ("exit", 60, 93),
        ("exit_group", 231, 94),
    ];

    /// <summary>Returns the <c>AUDIT_ARCH</c> value of an architecture; null if there is no filter for it.</summary>
    public static uint? AuditValueOf(Architecture architecture) =>
        architecture switch
        {
            Architecture.X64 => 0xC000_003E,
            Architecture.Arm64 => 0xC000_00B7,
            _ => null,
        };

    /// <param name="process">The worker's process id. It may send signals only to its own threads.</param>
    public static FilterInstruction[] Build(Architecture architecture, int process, bool isMusl)
    {
        // A process can enter the kernel as another architecture, whose calls have other numbers.
        List<FilterInstruction> program =
        [
            new(Load, 0, 0, ArchitectureOffset),
            new(JumpIfEqual, 1, 0, AuditValueOf(architecture)!.Value),
            new(Return, 0, 0, Deny),
            new(Load, 0, 0, NumberOffset),
        ];
        foreach ((string name, uint x64, uint arm64) in Calls)
        {
            FilterInstruction[] decision = DecisionFor(name, process, isMusl);
            program.Add(new(JumpIfEqual, 0, (byte)decision.Length, architecture == Architecture.X64 ? x64 : arm64));
            program.AddRange(decision);
        }
        return [.. program, new(Return, 0, 0, Deny)];
    }

    /// <summary>Returns the instructions that decide on one call. Every path through them returns.</summary>
    private static FilterInstruction[] DecisionFor(string call, int process, bool isMusl)
    {
        FilterInstruction allow = new(Return, 0, 0, Allow);
        FilterInstruction deny = new(Return, 0, 0, Deny);
        return call switch
        {
            "write" => AllowOnly(argument: 0, [1, 2]),
            "tgkill" => AllowOnly(argument: 0, [(uint)process]),
            "futex" => AllowOnly(argument: 1, isMusl ? [.. FutexOperations, FutexRequeue] : FutexOperations),
            "madvise" => AllowOnly(argument: 2, MemoryAdvice),
            "mmap" => [LoadArgument(3), new(JumpIfAnyBit, 1, 0, ForbiddenMappings), allow, deny],
            _ => [allow],
        };

        FilterInstruction[] AllowOnly(uint argument, uint[] values) =>
            [
                LoadArgument(argument),
                .. values.Select(
                    (value, index) => new FilterInstruction(JumpIfEqual, (byte)(values.Length - index), 0, value)
                ),
                deny,
                allow,
            ];
    }

    private static FilterInstruction LoadArgument(uint index) =>
        new(Load, 0, 0, FirstArgumentOffset + index * ArgumentBytes);
}
