namespace Iridium.Simulator.World;

/// <summary>Random choices, in the forms that the simulator needs.</summary>
internal static class Dice
{
    public static bool Chance(this Random random, double probability) => random.NextDouble() < probability;

    public static T Pick<T>(this Random random, params IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];

    /// <summary>Returns a duration between two bounds in seconds. Each order of magnitude is equally likely.</summary>
    public static TimeSpan Between(this Random random, double min, double max) =>
        TimeSpan.FromSeconds(min * Math.Pow(max / min, random.NextDouble()));
}
