using System.Text;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>
/// Scripts that attack their host, by kind of attack. The text after <c>###</c> is the exception or limit that ends
/// each.
/// </summary>
public sealed class HostileScriptTests
{
    /// <summary>Small, so that the tests are fast. A script's garbage is a multiple of its memory limit.</summary>
    private static readonly Limits Small = new()
    {
        Memory = 4 << 20,
        Fuel = 2_000_000,
        Output = 1 << 20,
    };

    private const long MaxAllocated = 1L << 30;

    /// <summary>
    /// The repository's folder of these files, to regenerate the expected outcomes. Review the diff afterward.
    /// </summary>
    private static readonly string? Accept = Environment.GetEnvironmentVariable("IRIDIUM_ACCEPT_HOSTILE");

    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Hostile");

    public static TheoryData<string> Kinds =>
        [
            .. Directory
                .GetFiles(Folder, "*.txt")
                .Select(file => Path.GetFileNameWithoutExtension(file))
                .Order(StringComparer.Ordinal),
        ];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_hostile_script_is_stopped_and_its_host_survives(string kind)
    {
        string expected = File.ReadAllText(Path.Combine(Folder, $"{kind}.txt")).ReplaceLineEndings("\n");
        var actual = new StringBuilder();
        foreach (string part in expected.Split("### ").Skip(1))
        {
            string source = part[(part.IndexOf('\n') + 1)..];
            long before = GC.GetAllocatedBytesForCurrentThread();
            // Some need more fuel to reach their full depth.
            string end = EndOf(source, kind == "native_stack" ? Small with { Fuel = 10_000_000 } : Small);
            long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            if (allocated > MaxAllocated)
                end += $", but only after {allocated >> 20} MiB were allocated";
            actual.Append("### ").Append(end).Append('\n').Append(source);
            Assert.Equal("4\n", Output("print(2 + 2)", Small));
        }
        if (Accept is not null)
            File.WriteAllText(Path.Combine(Accept, $"{kind}.txt"), actual.ToString());
        else
            Assert.Equal(expected, actual.ToString());
    }

    [Fact]
    public void The_lowest_recursion_limit_still_lets_the_host_call()
    {
        PythonProgram program = PythonScript
            .Compile("import sys\ndef one(): return 1\nsys.setrecursionlimit(1)")
            .Start(Small);
        Assert.Equal(1, program.Call<int>("one"));
    }

    private static string EndOf(string source, Limits limits)
    {
        try
        {
            Output(source, limits);
            return "nothing";
        }
        catch (InvalidScriptException error)
        {
            return error.Errors[0].Kind.ToString();
        }
        catch (UncaughtException error)
        {
            return error.Type;
        }
        catch (LimitException error)
        {
            return $"limit of {error.Limit.ToLowerInvariant()}";
        }
    }

    private static string Output(string source, Limits limits)
    {
        var output = new StringBuilder();
        PythonScript.Compile(source).Start(limits, new PythonHost { Output = text => output.Append(text) });
        return output.ToString();
    }
}
