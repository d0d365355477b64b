using Iridium.Palladium.Tests.Library;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Engines;

public sealed class SharedKeysTests
{
    private const string Records = """
        import json
        line = json.dumps({f"field{number}": number for number in range(12)})

        """;

    [Fact]
    public void A_change_to_one_record_leaves_the_others_alone() =>
        Assert.Equal(
            "[12, 13, 11, 0, 12, 12, 12] 11 True\n",
            ScriptRunner.Run(
                Records
                    + """
                    rows = json.loads(f"[{','.join([line] * 8)}]")[2:]
                    rows.append(rows[0].copy())
                    rows[1]["new"] = 1
                    del rows[2]["field3"]
                    rows[3].clear()
                    rows[4]["field0"] = rows[4].pop("field0")
                    rows[5]["field11"] = None
                    print([len(row) for row in rows], rows[6]["field11"], list(rows[0].items()) == list(json.loads(line).items()))
                    """
            )
        );

    [Fact]
    public void A_long_document_shares_its_short_values()
    {
        const string Source = """
            import json
            tags = json.loads(json.dumps(["category"] * 4000))
            """;
        var machine = new PythonMachine(PythonScript.Compile(Source).Verified);
        Interpreter.Instance.Run(machine, 10_000_000, []);

        // The list takes 65,616 bytes, and a string for each item would take 192,000 more.
        Assert.InRange(MemoryCounter.Measure(machine.Values), 65_616, 100_000);
    }

    [Fact]
    public void Equal_keys_count_once_and_count_again_when_they_change()
    {
        PythonProgram program = PythonScript
            .Compile(
                Records
                    + """
                    rows = [json.loads(line) for _ in range(10_000)]
                    def change():
                        for number, row in enumerate(rows):
                            del row[f"field{number % 11}"]
                    """
            )
            .Start(new Limits { Memory = 5 << 20 });

        // With keys of its own, each record would need more than 1,200 bytes.
        Assert.Equal(nameof(Limits.Memory), Assert.Throws<LimitException>(() => program.Call("change")).Limit);
    }

    [Fact]
    public void A_snapshot_has_shared_keys_once_and_restores_them_shared()
    {
        var machine = new PythonMachine(
            PythonScript.Compile(Records + "rows = [json.loads(line) for _ in range(1000)]").Verified
        );
        Interpreter.Instance.Run(machine, 10_000_000, []);
        MemoryCounter.Count(machine.Values);

        byte[] snapshot = Snapshot.Take(machine);
        PythonMachine restored = (PythonMachine)Snapshot.Restore(snapshot, machine.Image, machine.Limits).Machine!;

        Assert.InRange(snapshot.Length, 12_000, 30_000);
        Assert.InRange(MemoryCounter.Measure(restored.Values), 288_000, 330_000);
        Assert.Equal(snapshot, Snapshot.Take(restored));
    }
}
