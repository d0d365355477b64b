using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Iridium.Actors.Engine.Workers;

/// <summary>
/// A Windows job object that kills its processes when its handle is closed, which Windows does however the node ends.
/// A worker also ends when its input closes, but one that hangs or is hostile would not.
/// </summary>
[SupportedOSPlatform("windows")]
internal sealed class WindowsJob() : SafeHandleZeroOrMinusOneIsInvalid(ownsHandle: true)
{
    /// <summary><c>JobObjectExtendedLimitInformation</c> in <c>winnt.h</c>.</summary>
    private const int ExtendedLimitInformation = 9;

    /// <summary><c>JOB_OBJECT_LIMIT_DIE_ON_UNHANDLED_EXCEPTION</c> in <c>winnt.h</c>.</summary>
    private const uint DieOnUnhandledException = 0x400;

    /// <summary><c>JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE</c> in <c>winnt.h</c>.</summary>
    private const uint KillOnJobClose = 0x2000;

    /// <exception cref="Win32Exception">Windows has refused.</exception>
    public static WindowsJob Create()
    {
        WindowsJob job = CreateJobObjectW(attributes: 0, name: 0);
        // A worker that crashes must end at once, instead of waiting for someone to close a dialog.
        var limits = new Limits { Flags = KillOnJobClose | DieOnUnhandledException };
        if (!job.IsInvalid && SetInformationJobObject(job, ExtendedLimitInformation, limits, Marshal.SizeOf(limits)))
            return job;
        var failure = new Win32Exception();
        job.Dispose();
        throw failure;
    }

    /// <summary>Adds a process to the job, or kills it if that fails.</summary>
    /// <exception cref="Win32Exception">The process is running, and could not be added.</exception>
    public void Add(Process process)
    {
        if (AssignProcessToJobObject(this, process.SafeHandle))
            return;
        var failure = new Win32Exception();
        // The exit code and the errors of a process that has ended already say more than this failure.
        if (process.HasExited)
            return;
        process.Kill();
        process.Dispose();
        throw failure;
    }

    protected override bool ReleaseHandle() => CloseHandle(handle);

    [DllImport("kernel32", SetLastError = true)]
    private static extern WindowsJob CreateJobObjectW(nint attributes, nint name);

    [DllImport("kernel32", SetLastError = true)]
    private static extern bool SetInformationJobObject(WindowsJob job, int kind, in Limits limits, int length);

    [DllImport("kernel32", SetLastError = true)]
    private static extern bool AssignProcessToJobObject(WindowsJob job, SafeProcessHandle process);

    [DllImport("kernel32")]
    private static extern bool CloseHandle(nint handle);

    /// <summary><c>JOBOBJECT_EXTENDED_LIMIT_INFORMATION</c>, with its nested structures written out.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Limits
    {
        public long ProcessTime;
        public long JobTime;
        public uint Flags;
        public nuint MinimumWorkingSet;
        public nuint MaximumWorkingSet;
        public uint ActiveProcesses;
        public nuint Affinity;
        public uint PriorityClass;
        public uint SchedulingClass;
        public ulong ReadOperations;
        public ulong WriteOperations;
        public ulong OtherOperations;
        public ulong ReadBytes;
        public ulong WrittenBytes;
        public ulong OtherBytes;
        public nuint ProcessMemory;
        public nuint JobMemory;
        public nuint PeakProcessMemory;
        public nuint PeakJobMemory;
    }
}
