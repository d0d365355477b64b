using System.Collections.Immutable;
using Iridium.Node.Shell;
using Iridium.Node.Text;

namespace Iridium.Node.Terminal;

/// <summary>The screen of a daemon. It prints cluster events, one per line, and has no input.</summary>
public sealed class DaemonScreen(TextWriter output) : ILocalScreen
{
    private readonly TaskCompletionSource<int> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _writing = new();

    public bool IsInteractive => true;

    public bool HasInput => false;

    public Task<int> Closed => _closed.Task;

    public void Start(Action<ScreenEvent> perform)
    {
        // There is no input to read.
    }

    public void Write(ImmutableArray<ScreenLine> lines)
    {
        lock (_writing)
        {
            try
            {
                foreach (ScreenLine line in lines)
                    output.WriteLine(line.Text);
                output.Flush();
            }
            catch (IOException)
            {
                // The output was closed. The node keeps running.
            }
        }
    }

    public void Prompt(string text)
    {
        // A daemon has no prompt.
    }

    public void Close(int exitCode) => _closed.TrySetResult(exitCode);
}
