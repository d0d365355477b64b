using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>
/// Generates the arguments that nobody has thought of. It takes the valid operations of the other tests, and replaces a
/// few neighboring operands with hostile values of the same type and syntax (<c>variations.py</c>). An operation that
/// builds on such a value gets it too, so long strings and extreme numbers reach the fields of every type.
/// </summary>
/// <param name="program">The operations.</param>
/// <param name="nanosecondsPerFuel">The time that a unit of fuel may take.</param>
/// <param name="natives">Further variables of the program.</param>
internal sealed class MutationSweep(MutableProgram program, double nanosecondsPerFuel, params NativeFunction[] natives)
{
    /// <summary>
    /// A first run also compiles code and loads tables, and any run can be interrupted, so only what shows every time
    /// counts.
    /// </summary>
    private const int Confirmations = 6;

    private static readonly int[] Sizes = [1 << 12, 1 << 16, 1 << 19, 1 << 19, 1 << 21];

    private readonly Dictionary<int, List<int>> _sites = [];
    private readonly HashSet<string> _reported = [];

    /// <summary>Checks the mutation that a seed stands for.</summary>
    /// <returns>The problems that were not reported before.</returns>
    public IEnumerable<string> Check(int seed)
    {
        if (Choose(new Random(seed)) is not { } mutation)
            return [];
        var run = new MutatedRun(program, mutation, natives);
        Finding[] findings = [.. run.Run(nanosecondsPerFuel).Where(finding => !_reported.Contains(finding.Subject))];
        for (int attempt = 0; attempt < Confirmations && findings.Length > 0; attempt++)
        {
            List<Finding> again = new MutatedRun(program, mutation, natives).Run(
                nanosecondsPerFuel,
                [.. findings.Select(finding => finding.Step)]
            );
            findings = [.. again.IntersectBy(findings.Select(IdentityOf), IdentityOf)];
        }
        return
        [
            .. findings
                .Where(finding => _reported.Add(finding.Subject))
                .Select(finding =>
                    $"{finding.Subject}: {finding.Details} ({program.Name}, seed {seed})\n"
                    + $"  {string.Join("\n  ", run.Notes)}"
                ),
        ];

        static (int, string) IdentityOf(Finding finding) => (finding.Step, finding.Subject);
    }

    private Mutation? Choose(Random random)
    {
        int entry = random.Next(program.Entries);
        if (!_sites.TryGetValue(entry, out List<int>? sites))
        {
            var plain = new MutatedRun(program, new Mutation(entry, 0, new Dictionary<int, int>()), natives);
            plain.Run(double.PositiveInfinity);
            sites = _sites[entry] = plain.Sites;
        }
        if (sites.Count == 0)
            return null;
        Dictionary<int, int> seeds = [];
        (int first, int shared) = (random.Next(sites.Count), random.Next());
        // Sites with one seed often get equal values, which a comparison has to read to their ends.
        for (
            int count = random.GetItems([1, 1, 1, 2, 2, 3, 5], 1)[0], index = first;
            count > 0 && index < sites.Count;
            count--, index += random.Next(1, 3)
        )
            seeds[sites[index]] = random.Next(2) == 0 ? shared : random.Next();
        return new Mutation(entry, random.GetItems(Sizes, 1)[0], seeds);
    }
}
