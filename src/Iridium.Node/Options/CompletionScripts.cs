namespace Iridium.Node.Options;

/// <summary>What a shell of the system's must be told so that Tab completes the words after <c>iridium</c>. It then
/// asks the program itself, by the directive <c>[suggest]</c> of System.CommandLine.</summary>
internal static class CompletionScripts
{
    public static readonly IReadOnlyDictionary<string, string> ByShell = new Dictionary<string, string>
    {
        // Once for a session: source <(iridium completion bash)
        ["bash"] = """
            _iridium() {
                local IFS=$'\n'
                COMPREPLY=($(compgen -W "$(iridium "[suggest:$COMP_POINT]" "$COMP_LINE" 2>/dev/null)" -- "${COMP_WORDS[COMP_CWORD]}"))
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
            complete -c iridium -a '(set -l line (commandline -cp); iridium "[suggest:"(string length -- "$line")"]" "$line" 2>/dev/null)'

            """,
    };
}
