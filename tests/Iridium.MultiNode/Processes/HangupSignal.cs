using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Iridium.MultiNode.Processes;

/// <summary>
/// Lets nodes receive SIGHUP when the tests run under <c>nohup</c>. A child process inherits an ignored signal, but not
/// a handler, so this process handles the signal instead of ignoring it.
/// </summary>
internal static class HangupSignal
{
    private const int Number = 1;
    private const nint Default = 0;
    private const nint Ignored = 1;

    /// <summary>The handler is removed if its registration is collected.</summary>
    private static PosixSignalRegistration? _handler;

    [ModuleInitializer]
    internal static void HandleIfIgnored()
    {
        if (OperatingSystem.IsWindows())
            return;
        nint previous = SetDisposition(Number, Default);
        if (previous == Ignored)
            _handler ??= PosixSignalRegistration.Create(PosixSignal.SIGHUP, context => context.Cancel = true);
        else
            SetDisposition(Number, previous);
    }

    [DllImport("libc", EntryPoint = "signal")]
    private static extern nint SetDisposition(int signal, nint disposition);
}
