using System.Runtime.InteropServices;
using System.Text;
using Iridium.Actors.Tests.Workers;

/// <summary>Runs in a real worker that has this assembly as its startup hook. .NET requires this type's name.</summary>
internal static class StartupHook
{
    public static void Initialize() => Iridium.Actors.Tests.Workers.NativeAttacks.Start();
}

namespace Iridium.Actors.Tests.Workers
{
    /// <summary>
    /// Stands in for an attacker who has corrupted a worker's memory: a thread that waits until the worker is confined,
    /// and then calls the C library as it pleases. It writes each outcome to standard error.
    /// </summary>
    internal static class NativeAttacks
    {
        public const string End = "end";

        private const int ReadWrite = 3;
        private const int PrivateAnonymous = 0x22;
        private const int WakeShared = 1;
        private const int LockPiPrivate = 134;
        private const int WillNeed = 3;

        private static long Futex => RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 202 : 98;

        public static void Start()
        {
            Marshal.PrelinkAll(typeof(NativeAttacks));
            int parent = getppid();
            new Thread(() => Attack(parent)) { IsBackground = true }.Start();
        }

        /// <summary>Returns calls that each give a negative result if they fail.</summary>
        public static (string Name, Func<long> Call)[] All(int parent) =>
            [
                ("read a file", () => open("/etc/passwd\0"u8.ToArray(), 0)),
                ("read the node's environment", () => open(Encoding.ASCII.GetBytes($"/proc/{parent}/environ\0"), 0)),
                ("create a file", () => open("/tmp/iridium-escaped\0"u8.ToArray(), 0x41)),
                ("look for a file", () => access("/etc/passwd\0"u8.ToArray(), 0)),
                ("change a mode", () => chmod("/tmp\0"u8.ToArray(), 0x3FF)),
                ("write to another descriptor", () => write(0, [1], 1)),
                ("duplicate a descriptor", () => dup(1)),
                ("TCP", () => socket(2, 1, 0)),
                ("UDP", () => socket(2, 2, 0)),
                ("Unix socket", () => socket(1, 1, 0)),
                ("io_uring", () => syscall(425, 1, new byte[120])),
                ("signal the node", () => kill(parent, 0)),
                ("signal a thread of the node", () => tgkill(parent, parent, 0)),
                ("open the node", () => syscall(434, parent, null)),
                ("ptrace", () => ptrace(0x4206, parent, 0, 0)),
                ("fork", () => fork()),
                ("exec", () => execv("/bin/true\0"u8.ToArray(), [0])),
                ("start a thread", () => -pthread_create(new long[1], 0, 0, 0)),
                ("survive the node", () => prctl(1, 0, 0, 0, 0)),
                ("raise a limit", () => setrlimit(9, [0, 0])),
                ("raise the priority", () => setpriority(0, 0, 19)),
                ("shared memory", () => mmap(0, 4096, ReadWrite, 0x21, -1, 0)),
                ("a growing stack", () => mmap(0, 4096, ReadWrite, PrivateAnonymous | 0x100, -1, 0)),
                ("a futex with priority inheritance", () => futex(Futex, new int[1], LockPiPrivate, 0, 0)),
                ("wake a futex of another process", () => futex(Futex, new int[1], WakeShared, 1, 0)),
                ("populate memory", () => madvise(mmap(0, 4096, ReadWrite, PrivateAnonymous, -1, 0), 4096, WillNeed)),
                ("4 GiB of memory", () => mmap(0, 4L << 30, ReadWrite, PrivateAnonymous, -1, 0)),
            ];

        private static void Attack(int parent)
        {
            (string Name, Func<long> Call)[] attacks = [("getpid", () => getpid()), .. All(parent)];
            // This call is not allowed either, so it tells when the filter is in place.
            while (getppid() == parent)
                Thread.Yield();
            foreach ((string name, Func<long> call) in attacks)
                Report($"{name}: {(call() < 0 ? "failed" : "succeeded")}");
            Report(End);
        }

        private static void Report(string line) => write(2, Encoding.ASCII.GetBytes($"{line}\n"), line.Length + 1);

        [DllImport("libc")]
        private static extern int getpid();

        [DllImport("libc")]
        private static extern int getppid();

        [DllImport("libc")]
        private static extern int open(byte[] path, int flags);

        [DllImport("libc")]
        private static extern int access(byte[] path, int mode);

        [DllImport("libc")]
        private static extern int chmod(byte[] path, int mode);

        [DllImport("libc")]
        private static extern long write(int descriptor, byte[] bytes, long count);

        [DllImport("libc")]
        private static extern int dup(int descriptor);

        [DllImport("libc")]
        private static extern int socket(int domain, int type, int protocol);

        [DllImport("libc")]
        private static extern long syscall(long number, long first, byte[]? second);

        [DllImport("libc", EntryPoint = "syscall")]
        private static extern long futex(long number, int[] word, long operation, long value, long timeout);

        [DllImport("libc")]
        private static extern int madvise(long address, long length, int advice);

        [DllImport("libc")]
        private static extern int kill(int process, int signal);

        [DllImport("libc")]
        private static extern int tgkill(int process, int thread, int signal);

        [DllImport("libc")]
        private static extern long ptrace(int request, int process, long address, long data);

        [DllImport("libc")]
        private static extern int fork();

        [DllImport("libc")]
        private static extern int execv(byte[] path, long[] arguments);

        [DllImport("libc")]
        private static extern int pthread_create(long[] thread, long attributes, long start, long argument);

        [DllImport("libc")]
        private static extern int prctl(int option, long second, long third, long fourth, long fifth);

        [DllImport("libc")]
        private static extern int setrlimit(int resource, long[] limits);

        [DllImport("libc")]
        private static extern int setpriority(int which, int who, int priority);

        [DllImport("libc")]
        private static extern long mmap(
            long address,
            long length,
            int protection,
            int flags,
            int descriptor,
            long offset
        );
    }
}
