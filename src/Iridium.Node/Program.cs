using Iridium.Node.Commands;
using Iridium.Node.Options;
using Iridium.Node.Terminal;

namespace Iridium.Node;

/// <summary>The entry point: parses the command line, runs the command, and returns its exit code.</summary>
public static class Program
{
    public static async Task<int> Main(string[] words)
    {
        Runtime.Confinement.LinuxConfinement.ConserveAddressSpace();
        // Warm up the compiler on another core while the command line is parsed.
        if (Array.Exists(words, word => word.EndsWith(".py", StringComparison.Ordinal)))
            Palladium.Code.ProgramCompiler.WarmUp();
        StandardStreams.Open();
        // Many .NET APIs fail if the current directory has been deleted.
        if (!Directory.Exists("."))
            Environment.CurrentDirectory = Path.GetTempPath();
        try
        {
            var tool = new IridiumCommand(Environment.GetEnvironmentVariable);
            ExitCode code = await tool.RunAsync(words, Console.Out, Console.Error);
            Console.Out.Flush();
            return (int)code;
        }
        catch (UserErrorException failure)
        {
            foreach (UserError error in failure.Errors)
                Console.Error.Write(error.ToText());
            return (int)failure.Code;
        }
        catch (OutputLostException lost)
        {
            return (int)lost.Report();
        }
        catch (Exception bug)
        {
            Console.Error.WriteLine($"iridium: internal error; please report it:\n{bug}");
            return (int)ExitCode.Internal;
        }
    }
}
