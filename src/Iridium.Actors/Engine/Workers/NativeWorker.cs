using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Iridium.Runtime;

namespace Iridium.Actors.Engine.Workers;

/// <summary>Finds the executable of the native worker, and tries whether this system can run it.</summary>
internal static class NativeWorker
{
    private const string FileName = "iridium-worker";

    /// <summary>The exit code after SIGKILL, which the kernel sends when the machine runs out of memory.</summary>
    private const int KilledCode = 137;

    // These are EAGAIN, ENOMEM and EMFILE of asm-generic/errno-base.h.
    private const int TryAgain = 11;
    private const int NoMemory = 12;
    private const int TooManyFiles = 24;

    /// <summary>No worker starts during the trial, so it must end before a call's default timeout.</summary>
    private static readonly TimeSpan TrialTimeout = TimeSpan.FromSeconds(20);

    /// <summary>The dynamic loader of glibc, at the path that each architecture's ABI prescribes.</summary>
    private static string Loader =>
        RuntimeInformation.ProcessArchitecture == Architecture.X64
            ? "/lib64/ld-linux-x86-64.so.2"
            : "/lib/ld-linux-aarch64.so.1";

    /// <summary>Looks beside the application, and where .NET keeps the native files of its packages.</summary>
    /// <returns>Null if the application has none for this system.</returns>
    public static string? Find()
    {
        if (!OperatingSystem.IsLinux())
            return null;
        string ofPackages = AppContext.GetData("NATIVE_DLL_SEARCH_DIRECTORIES") as string ?? "";
        return ofPackages
            .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Prepend(AppContext.BaseDirectory)
            .Select(folder => Path.Combine(folder, FileName))
            .FirstOrDefault(File.Exists);
    }

    /// <remarks>
    /// A package has no file modes, and NuGet lets only the user who restored it execute its files. Another user, as in
    /// most containers, runs the file through the loader, which only reads it.
    /// </remarks>
    public static void Choose(ProcessStartInfo start, string path)
    {
        const int Execute = 1;
        bool isExecutable = access(path, Execute) == 0;
        start.FileName = isExecutable ? path : Loader;
        if (!isExecutable)
            start.ArgumentList.Add(path);
    }

    /// <summary>Runs a worker without requests. The system's C library may be older than the one it needs.</summary>
    /// <returns>Why it cannot be used; null if it can.</returns>
    /// <exception cref="IOException">The machine lacks memory or processes, which says nothing about it.</exception>
    public static string? FindProblem(ProcessStartInfo start)
    {
        start.ArgumentList.Add("--build");
        start.ArgumentList.Add(WorkerProgram.Build);
        try
        {
            using Process trial = Process.Start(start)!;
            trial.StandardInput.Close();
            if (!trial.WaitForExit(TrialTimeout))
            {
                trial.Kill();
                return $"It did not end within {TrialTimeout.TotalSeconds} s.";
            }
            if (trial.ExitCode == KilledCode)
                throw new IOException("the trial of the native worker was killed");
            string errors = trial.StandardError.ReadToEnd().Trim();
            return trial.ExitCode == 0 ? null : $"It exited with code {trial.ExitCode}. {errors}";
        }
        catch (Win32Exception failure) when (failure.NativeErrorCode is TryAgain or NoMemory or TooManyFiles)
        {
            throw new IOException(failure.Message, failure);
        }
        catch (Win32Exception failure)
        {
            return failure.Message;
        }
    }

    [DllImport("libc", BestFitMapping = false)]
    private static extern int access([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int mode);
}
