using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Iridium.Actors.Engine.Workers;
using Iridium.Runtime;
using Iridium.Runtime.Confinement;
using Iridium.Runtime.Wire;

namespace Iridium.Actors.Tests.Workers;

public sealed class ConfinementTests
{
    private const uint OwnProcess = 1234;

    [LinuxFact]
    public async Task Native_code_in_a_worker_reaches_no_file_socket_process_or_unbounded_memory()
    {
        using var launcher = new WorkerLauncher("");
        launcher.Starting = start =>
            start.Environment["DOTNET_STARTUP_HOOKS"] = typeof(NativeAttacks).Assembly.Location;
        using Process worker = await launcher.StartAsync(
            new WorkerSettings(Environment.ProcessId, 1, true, 256 << 20, 1 << 20)
        );
        List<string> outcomes = [];
        while (
            await worker.StandardError.ReadLineAsync().WaitAsync(TestNode.Patience)
                is { } line
                    and not NativeAttacks.End
        )
            outcomes.Add(line);
        string status = await File.ReadAllTextAsync($"/proc/{worker.Id}/status");
        string environment = await File.ReadAllTextAsync($"/proc/{worker.Id}/environ");
        worker.StandardInput.Close();
        await worker.WaitForExitAsync().WaitAsync(TestNode.Patience);

        Assert.Equal(
            NativeAttacks.All(parent: 1).Select(attack => $"{attack.Name}: failed").Prepend("getpid: succeeded"),
            outcomes
        );
        Assert.Matches(@"NoNewPrivs:\s+1\nSeccomp:\s+2", status);
        // It leads a process group of its own, which Ctrl+C at the node's terminal does not reach.
        Assert.Matches($@"NSpgid:\s+{worker.Id}\b", status);
        Assert.DoesNotContain("HOME=", environment, StringComparison.Ordinal);
        Assert.Equal(0, worker.ExitCode);
    }

    [LandlockFact]
    public async Task A_worker_whose_Landlock_rules_are_refused_says_so_and_has_all_other_restrictions()
    {
        using var launcher = new WorkerLauncher("");
        launcher.Starting = _ => LandlockFactAttribute.UseUpLayers();
        using Process worker = await launcher.StartAsync(
            new WorkerSettings(Environment.ProcessId, 1, true, 256 << 20, 1 << 20)
        );
        Stream answers = worker.StandardOutput.BaseStream;
        var header = new byte[WireWriter.HeaderBytes];
        await answers.ReadExactlyAsync(header).AsTask().WaitAsync(TestNode.Patience);
        var frame = new byte[BitConverter.ToInt32(header)];
        await answers.ReadExactlyAsync(frame);

        var ready = (WorkerReady)WireFormat.Read<Answer>(new WireReader(frame)).Response;
        string limits = await File.ReadAllTextAsync($"/proc/{worker.Id}/limits");

        Assert.StartsWith("Landlock failed", ready.Unconfined, StringComparison.Ordinal);
        Assert.Matches(@"(?s)Max file size +0 +0 .*Max core file size +0 +0 .*Max address space +\d+ +\d+ ", limits);
    }

    [LinuxFact]
    public async Task A_worker_is_killed_when_the_thread_that_started_it_ends_although_its_input_is_open()
    {
        var launcher = new WorkerLauncher("");
        using Process worker = await launcher.StartAsync(
            new WorkerSettings(Environment.ProcessId, 1, true, 256 << 20, 1 << 20)
        );
        await worker.StandardOutput.BaseStream.ReadExactlyAsync(new byte[1]).AsTask().WaitAsync(TestNode.Patience);

        launcher.Dispose();

        await worker.WaitForExitAsync().WaitAsync(TestNode.Patience);
        Assert.Equal(128 + 9, worker.ExitCode);
    }

    [LinuxFact]
    public async Task Long_computations_have_a_lower_priority_than_calls()
    {
        using var launcher = new WorkerLauncher("");
        using Process worker = await launcher.StartAsync(
            new WorkerSettings(Environment.ProcessId, 1, true, 256 << 20, 1 << 20)
        );
        await worker.StandardOutput.BaseStream.ReadExactlyAsync(new byte[1]).AsTask().WaitAsync(TestNode.Patience);

        const int Lowest = 19;
        int calls = TryReadNiceness($"/proc/{worker.Id}")!.Value;
        int computations = Directory.GetDirectories($"/proc/{worker.Id}/task").Max(TryReadNiceness) ?? 0;
        Assert.Equal(Math.Min(calls + 10, Lowest), computations);

        static int? TryReadNiceness(string thread)
        {
            try
            {
                // It is the seventeenth field after the name; see proc_pid_stat(5).
                string[] fields = File.ReadAllText($"{thread}/stat").Split(") ")[^1].Split(' ');
                return int.Parse(fields[16], CultureInfo.InvariantCulture);
            }
            catch (IOException)
            {
                // The thread that builds the library has just ended.
                return null;
            }
        }
    }

    [Theory]
    [InlineData(Architecture.X64, Architecture.Arm64)]
    [InlineData(Architecture.Arm64, Architecture.X64)]
    public void The_filter_allows_exactly_the_listed_calls_of_its_own_architecture(Architecture own, Architecture other)
    {
        Dictionary<string, uint> numbers = SystemCallFilter.Calls.ToDictionary(
            call => call.Name,
            call => own == Architecture.X64 ? call.X64 : call.Arm64
        );
        IEnumerable<uint> all = Enumerable.Range(0, 1000).Select(number => (uint)number);

        Assert.Equal(
            numbers.Values.Order(),
            all.Where(number => Allows(own, number, number == numbers["tgkill"] ? OwnProcess : 1))
        );
        Assert.DoesNotContain(all, number => Allows(other, number, 1));
        Assert.DoesNotContain(all, number => Allows(own, number | 0x4000_0000, 1));
        Assert.Equal([1u, 2u], all.Where(descriptor => Allows(own, numbers["write"], descriptor)));
        Assert.False(Allows(own, numbers["tgkill"], OwnProcess + 1));
        Assert.True(Allows(own, numbers["mmap"], 0, flags: 0x22));
        Assert.False(Allows(own, numbers["mmap"], 0, flags: 0x21));
        Assert.Equal([128u, 129u, 137u, 393u], all.Where(one => Allows(own, numbers["futex"], 0, operation: one)));
        Assert.Equal([4u, 8u, 16u, 17u], all.Where(one => Allows(own, numbers["madvise"], 0, advice: one)));

        bool Allows(Architecture caller, uint number, uint first, uint flags = 0, uint operation = 128, uint advice = 4)
        {
            uint audit = SystemCallFilter.AuditValueOf(caller)!.Value;
            uint[] data = [number, audit, 0, 0, first, 0, operation, 0, advice, 0, flags];
            return Run(SystemCallFilter.Build(own, (int)OwnProcess, isMusl: false), data) == SystemCallFilter.Allow;
        }
    }

    [Theory, InlineData(2), InlineData(4), InlineData(16)]
    public void A_worker_fits_the_address_space_that_it_inherits(long gibibytes)
    {
        var wanted = new WorkerSettings(1, Threads: 8, true, HeapBytes: 20L << 30, 1 << 20);

        Assert.InRange(wanted.Within(gibibytes << 30).AddressSpaceBytes, (gibibytes << 30) * 9 / 10, gibibytes << 30);
        Assert.Same(wanted, wanted.Within(null));
    }

    [KernelHeadersFact]
    public void The_numbers_of_both_architectures_are_those_of_the_kernel()
    {
        string x64 = File.ReadAllText(KernelHeadersFactAttribute.X64);
        string generic = File.ReadAllText(KernelHeadersFactAttribute.Generic);

        Assert.All(SystemCallFilter.Calls, call =>
            Assert.Equal((call.X64, call.Arm64), (NumberIn(x64, call.Name), NumberIn(generic, call.Name)))
        );

        static uint NumberIn(string header, string name) =>
            uint.Parse(Regex.Match(header, $@"#define __NR(?:3264)?_{name}\s+(\d+)").Groups[1].Value, null);
    }

    /// <summary>Interprets the instructions that the filter uses, as the kernel does.</summary>
    private static uint Run(FilterInstruction[] program, uint[] data)
    {
        uint accumulator = 0;
        for (int next = 0; ; next++)
        {
            (ushort code, byte ifTrue, byte ifFalse, uint operand) = program[next];
            if (code == SystemCallFilter.Return)
                return operand;
            if (code == SystemCallFilter.Load)
                accumulator = data[operand / sizeof(uint)];
            else if (code == SystemCallFilter.JumpIfEqual)
                next += accumulator == operand ? ifTrue : ifFalse;
            else
                next += (accumulator & operand) != 0 ? ifTrue : ifFalse;
        }
    }

    private sealed class LinuxFactAttribute : FactAttribute
    {
        public LinuxFactAttribute() => Skip = LinuxConfinement.Obstacle;
    }

    private sealed class LandlockFactAttribute : FactAttribute
    {
        private const int CreateRuleset = 444;
        private const int RestrictSelf = 446;

        public LandlockFactAttribute() =>
            Skip = LinuxConfinement.Obstacle ?? (syscall(CreateRuleset, 0, 0, 1) < 1 ? "It needs Landlock." : null);

        /// <summary>Gives the calling thread, and the processes that it starts, all 16 layers of rules.</summary>
        public static void UseUpLayers()
        {
            const int SetNoNewPrivileges = 38;
            const long MakesBlockDevices = 1 << 11;
            Assert.Equal(0, prctl(SetNoNewPrivileges, 1, 0, 0, 0));
            long ruleset = syscall(CreateRuleset, [MakesBlockDevices], sizeof(long), 0);
            for (int layer = 0; layer < 16; layer++)
                _ = syscall(RestrictSelf, ruleset, 0, 0);
        }

        [DllImport("libc")]
        private static extern int prctl(int option, long second, long third, long fourth, long fifth);

        [DllImport("libc")]
        private static extern long syscall(long number, long first, long second, long third);

        [DllImport("libc")]
        private static extern long syscall(long number, long[] first, long second, long third);
    }

    private sealed class KernelHeadersFactAttribute : FactAttribute
    {
        public const string X64 = "/usr/include/x86_64-linux-gnu/asm/unistd_64.h";

        /// <summary>ARM64 uses the generic table.</summary>
        public const string Generic = "/usr/include/asm-generic/unistd.h";

        public KernelHeadersFactAttribute() =>
            Skip = File.Exists(X64) && File.Exists(Generic) ? null : "It needs linux-libc-dev on x86-64.";
    }
}
