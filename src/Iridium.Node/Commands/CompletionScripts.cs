using System.CommandLine;

namespace Iridium.Node.Commands;

/// <summary>
/// The scripts that enable Tab completion of <c>iridium</c> in a system shell. They query the tool through
/// System.CommandLine's <c>[suggest]</c> directive.
/// </summary>
internal static class CompletionScripts
{
    public static Command Create()
    {
        var shell = new Argument<string>("shell") { Description = "bash, zsh or fish" }.AcceptOnlyFromAmong([
            .. ByShell.Keys,
        ]);
        var command = new Command("completion", "Print a Tab completion script: source <(iridium completion bash)")
        {
            shell,
        };
        command.SetAction(words => words.InvocationConfiguration.Output.Write(ByShell[words.GetRequiredValue(shell)]));
        return command;
    }

    private static Dictionary<string, string> ByShell { get; } =
        new()
        {
            // To enable it for one session: source <(iridium completion bash)
            ["bash"] = """
                _iridium() {
                    local IFS=$'\n'
                    local words=$(iridium "[suggest:$COMP_POINT]" "$COMP_LINE" 2>/dev/null)
                    COMPREPLY=($(compgen -W "$words" -- "${COMP_WORDS[COMP_CWORD]}"))
                }
                complete -o default -F _iridium iridium

                """,
            ["zsh"] = """
                _iridium() {
                    local words=("${(@f)$(iridium "[suggest:$CURSOR]" "$BUFFER" 2>/dev/null)}")
                    compadd -a words || _files
                }
                compdef _iridium iridium

                """,
            ["fish"] = """
                complete -c iridium -a '(set -l line (commandline -cp)
                    iridium "[suggest:"(string length -- "$line")"]" "$line" 2>/dev/null)'

                """,
        };
}
