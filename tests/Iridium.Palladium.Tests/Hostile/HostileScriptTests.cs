using System.Text;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>
/// Scripts that attack their host, by kind of attack. Behind <c>###</c> stands what ends each: an exception, or the limit that cuts it
/// off.
/// </summary>
public sealed class HostileScriptTests
{
    /// <summary>Small, so that nothing takes long; what a script allocates in vain is some multiple of the memory.</summary>
    private static readonly Limits Small = new() { Memory = 4 << 20, Fuel = 2_000_000, Output = 1 << 20 };

    private const long MostAllocated = 1L << 30;

    /// <summary>The folder of these files in the repository, to write what happens now. Then read the difference.</summary>
    private static readonly string? Accept = Environment.GetEnvironmentVariable("IRIDIUM_ACCEPT_HOSTILE");

    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Hostile");

    public static TheoryData<string> Kinds =>
        [.. Directory.GetFiles(Folder, "*.txt").Select(file => Path.GetFileNameWithoutExtension(file)).Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_script_is_ended_and_its_host_lives(string kind)
    {
        string expected = File.ReadAllText(Path.Combine(Folder, $"{kind}.txt")).ReplaceLineEndings("\n");
        var actual = new StringBuilder();
        foreach (string part in expected.Split("### ").Skip(1))
        {
            string source = part[(part.IndexOf('\n') + 1)..];
            long before = GC.GetAllocatedBytesForCurrentThread();
            // Some need more fuel to come as deep as they want.
            string end = EndOf(source, kind == "native_stack" ? Small with { Fuel = 10_000_000 } : Small);
            long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            if (allocated > MostAllocated) end += $", but only after {allocated >> 20} MiB were allocated";
            actual.Append("### ").Append(end).Append('\n').Append(source);
            Assert.Equal("4\n", Output("print(2 + 2)", Small));
        }
        if (Accept is not null) File.WriteAllText(Path.Combine(Accept, $"{kind}.txt"), actual.ToString());
        else Assert.Equal(expected, actual.ToString());
    }

    [Fact]
    public void The_lowest_recursion_limit_still_lets_the_host_call()
    {
        PythonProgram program = PythonScript.Compile("import sys\ndef one(): return 1\nsys.setrecursionlimit(1)").Start(Small);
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
