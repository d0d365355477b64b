using System.Collections.Immutable;
using Iridium.Node.Text;

namespace Iridium.Node.Shell;

/// <summary>
/// The display of one session: a console, a remote shell's socket, or a test. The session writes whole lines and
/// prompts for the next one. Typed lines reach its actor as <see cref="ScreenEvent.LineTyped"/>.
/// </summary>
/// <remarks>
/// The session's actor makes one call at a time, from varying threads. A call must not block for long or call back into
/// the session. If lines are written while the user is typing, the screen redraws the prompt and the input below them.
/// </remarks>
public interface IScreen
{
    /// <summary>
    /// Whether a person is typing. If so, the prompt returns while a long evaluation continues. Otherwise, as with
    /// piped input, each line completes before the next is read.
    /// </summary>
    bool IsInteractive { get; }

    /// <summary>Whether lines can arrive at all.</summary>
    bool HasInput => true;

    /// <summary>Shows these lines, in order, each followed by a line break.</summary>
    void Write(ImmutableArray<ScreenLine> lines);

    /// <summary>Shows this prompt and reads the next line. A prompt replaces the one shown before.</summary>
    void Prompt(string text);

    /// <summary>Ends the session. The screen is not used again.</summary>
    /// <param name="exitCode">0 after <c>!quit</c> or the end of input.</param>
    void Close(int exitCode);
}
