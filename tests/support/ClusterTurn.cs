using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;

namespace Iridium.Tests;

/// <summary>
/// <c>dotnet test</c> runs several projects in parallel. Those whose tests form clusters take turns, because a node
/// whose heartbeats are starved of CPU time is considered failed.
/// </summary>
internal static class ClusterTurn
{
    [ModuleInitializer]
    internal static void Take()
    {
        // A test can load its assembly into a worker, whose node has the turn already.
        if (Environment.GetEnvironmentVariable("IRIDIUM_WORKER") is null)
            Take(NameOf());
    }

    /// <summary>Only the tests of one checkout take turns.</summary>
    private static string NameOf([CallerFilePath] string here = "") =>
        $"iridium-{Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(here)))[..16]}";

    private static void Take(string name)
    {
        using var isOurs = new ManualResetEventSlim();
        // A mutex is released when its thread ends, and this thread ends with the process.
        new Thread(() =>
        {
            using var turn = new Mutex(initiallyOwned: false, name);
            try
            {
                turn.WaitOne();
            }
            catch (AbandonedMutexException)
            {
                // The previous owner's process has ended, which is how this mutex is released.
            }
            isOurs.Set();
            Thread.Sleep(Timeout.Infinite);
        })
        {
            IsBackground = true,
            Name = "cluster turn",
        }.Start();
        isOurs.Wait();
    }
}
