using Iridium.Actors;

namespace Iridium.Benchmarks;

/// <summary>Where the nodes of a benchmark run programs. They all obey the variable that the tool obeys.</summary>
internal static class BenchmarkIsolation
{
    public const string Variable = "IRIDIUM_DEFAULT_ISOLATION";

    private static readonly Lazy<string> Announced = new(() =>
    {
        string isolation = Environment.GetEnvironmentVariable(Variable) ?? new IsolationOptions().Default;
        Console.Error.WriteLine($"isolation: {isolation}, unless a figure names another (set {Variable} to change it)");
        return isolation;
    });

    /// <summary>Returns the default isolation for a node. The first call also prints it.</summary>
    public static string Choose() => Announced.Value;
}
