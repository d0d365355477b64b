using System.Diagnostics;

namespace Iridium.Node.Tests.Terminal;

/// <summary>Redirections of the standard streams. Each row is a command line for <c>sh</c>.</summary>
public sealed class StandardStreamsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>A node that stopped at the end of its input would be gone before the shop opens.</summary>
    [Trait("Category", "Long")]
    [Fact]
    public Task Without_standard_input_the_demo_serves_until_a_signal_and_stops_without_a_warning() =>
        A_closed_full_or_unusual_stream_has_a_clear_outcome(
            """
            iridium dev --demo --nodes=1 $node --log-file=node.log </dev/null >wait & p=$!
            (grep -m1 -o 'shop is open'; kill $p; cat >rest) <wait
            wait $p && ! grep 'it is closed' rest node*.log
            """,
            0,
            "shop is open\n",
            ""
        );

    /// <summary><c>script</c> gives the demo a terminal, and ESC [?2004l ends bracketed paste.</summary>
    [Trait("Category", "Long")]
    [Fact]
    public Task Ctrl_C_before_the_first_prompt_restores_the_terminal() =>
        A_closed_full_or_unusual_stream_has_a_clear_outcome(
            """
            mkfifo keys
            script -qec "iridium dev --demo $node" /dev/null <keys >wait & p=$!
            (grep -q 'Opening the shop'; printf '\003' >&3; grep -o -m1 '2004l'; cat >rest) 3>keys <wait
            wait $p
            """,
            130,
            "2004l\n",
            ""
        );

    [Trait("Category", "Long")]
    [Theory]
    [InlineData("echo 'print(2 + 3)' | iridium -", 0, "5\n", "")]
    [InlineData("echo 'print(2 +' | iridium check - 2>/dev/null", 3, "<stdin>:1:6: SyntaxError", "")]
    [InlineData("iridium ask.py </dev/null", 1, "name? ", "EOFError")]
    [InlineData("iridium ask.py </", 1, "name? ", "iridium: standard input cannot be read: Is a directory\n")]
    [InlineData("yes 漢 | head -100000 | iridium count.py", 0, "200000\n", "")]
    [InlineData("head -c 17000000 /dev/zero | iridium count.py", 0, "", "iridium: an input line was truncated")]
    [InlineData("iridium nothing.py 2>&-", 3, "", "")]
    [InlineData("iridium hello.py >&-", 74, "", "iridium: the output cannot be written: it is closed\n")]
    [InlineData("iridium hello.py >/dev/full", 74, "", "iridium: the output cannot be written: No space left")]
    [InlineData("iridium --help >/dev/full", 74, "", "iridium: the output cannot be written: No space left")]
    [InlineData(
        "echo '!help' | iridium $node >/dev/full",
        74,
        "",
        "iridium: the output cannot be written: No space left"
    )]
    [InlineData("(iridium endless.py; echo $? >&2) | head -1", 0, "tick\n", "141\n")]
    [InlineData(
        "(iridium endless.py & p=$!; read line <wait; kill $p; wait $p; echo $? >&2) | (read line; echo >wait; "
            + "cat >/dev/null)",
        0,
        "",
        "143\n"
    )]
    // The reader takes the start of more output than a pipe holds, and then blocks until the node has exited.
    [InlineData(
        """
            (echo 'print("x" * 200000)' | iridium $node & p=$!; cat wait; kill $p; wait $p; echo ended $? >&2; : >wait) |
            (grep -q xxx; : >wait; cat wait)
            """,
        0,
        "",
        "ended 0\n"
    )]
    [InlineData("mkdir gone; cd gone; rmdir ../gone; iridium hello.py", 3, "", "There is no file hello.py")]
    public async Task A_closed_full_or_unusual_stream_has_a_clear_outcome(
        string line,
        int code,
        string output,
        string errors
    )
    {
        if (!OperatingSystem.IsLinux())
            return;
        _folder.File("hello.py", "print('hello')\n");
        _folder.File("ask.py", "print(input('name? '))\n");
        _folder.File("count.py", "import sys\nprint(sum(map(len, sys.stdin)))\n");
        _folder.File("endless.py", "while True: print('tick')\n");
        var start = new ProcessStartInfo("sh", ["-c", $"mkfifo wait; {line}"])
        {
            WorkingDirectory = _folder.Path,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{AppContext.BaseDirectory}:{start.Environment["PATH"]}";
        start.Environment["node"] = $"--server-bind-port=0 --http-port=0 --data-root-dir={_folder.Path}";
        using Process shell = Process.Start(start)!;
        shell.StandardInput.Close();
        Task<string> said = shell.StandardOutput.ReadToEndAsync(),
            printedErrors = shell.StandardError.ReadToEndAsync();
        Assert.StartsWith(output, await said, StringComparison.Ordinal);
        Assert.Contains(errors, await printedErrors, StringComparison.Ordinal);
        await shell.WaitForExitAsync();
        Assert.Equal(code, shell.ExitCode);
    }
}
