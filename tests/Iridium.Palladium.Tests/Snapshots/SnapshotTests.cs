using System.Reflection;
using System.Text;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Snapshots;

/// <summary>Programs that are snapshotted at any point, and resume in another machine.</summary>
public sealed class SnapshotTests
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Snapshots", "Programs");

    public static TheoryData<string> Programs =>
        [.. Directory.GetFiles(Folder, "*.py").Order().Select(file => Path.GetFileNameWithoutExtension(file))];

    [Theory]
    [MemberData(nameof(Programs))]
    public void A_restored_machine_is_the_same_to_the_byte(string name)
    {
        VerifiedImage image = Compile(name);
        var machine = new PythonMachine(image);
        while (!machine.State.Ended)
        {
            if (Interpreter.Instance.Run(machine, 50, []).Stop == Stop.Waiting)
                machine.Reply(Library.ScriptRunner.ReplyTo(machine.PendingRequest!.Value, slice: 1));
            byte[] snapshot = Snapshot.Take(machine);
            Assert.Equal(snapshot, Snapshot.Take((PythonMachine)Snapshot.Restore(snapshot, image).Machine!));
        }
    }

    /// <summary>Every library type must be listed, even if it has no members.</summary>
    [Fact]
    public void A_snapshot_can_name_every_type_of_the_library()
    {
        LibraryNames names = LibraryNames.Of(StandardLibrary.Instance);
        Assembly[] assemblies = [typeof(PythonMachine).Assembly, typeof(StandardLibrary).Assembly];
        const BindingFlags Static = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;
        foreach (
            PropertyInfo property in assemblies
                .SelectMany(assembly => assembly.GetTypes())
                .Where(type => !type.ContainsGenericParameters)
                .SelectMany(type => type.GetProperties(Static))
                .Where(property => property.PropertyType == typeof(ClassObject))
        )
        {
            var type = (ClassObject)property.GetValue(null)!;
            Assert.Same(type, names.Find(names.NameOf(type)));
        }
    }

    [Fact]
    public void A_program_that_holds_an_error_of_decimal_can_be_stored()
    {
        PythonMachine machine = Run("import decimal\ndecimal.Decimal('x')");
        Assert.Contains("InvalidOperation", PythonTraceback.Of(machine));
        Assert.True(Snapshot.Restore(Snapshot.Take(machine), machine.Image).Succeeded);
    }

    [Fact]
    public void A_value_that_cannot_be_printed_does_not_prevent_an_error_from_being_reported() =>
        Assert.Contains("huge = <int>", PythonTraceback.Of(Run("huge = 10 ** 5000\nhuge + ''")));

    [Fact]
    public void An_image_with_two_globals_of_one_name_is_rejected()
    {
        string image = Encoding.Latin1.GetString(PythonScript.Compile("twin1 = twin2 = 0").Image!);
        byte[] changed = Encoding.Latin1.GetBytes(image.Replace("twin2", "twin1"));
        VerificationResult verification = Verifier.Verify(changed, Vm.Isa.Limits.Default, StandardLibrary.Instance);
        Assert.Contains("with the same name", verification.Error?.Message);
    }

    [Fact]
    public void A_program_that_exceeds_the_work_limit_while_its_memory_is_recounted_can_be_restored()
    {
        var limits = new Vm.Isa.Limits { HeapBytes = 200_000, InstructionFuel = 5000 };
        var machine = new PythonMachine(
            PythonScript.Compile("kept = None\nwhile True: kept = [kept]").Verified,
            limits
        );
        Interpreter.Instance.Run(machine, 1_000_000, []);
        Assert.Equal(Fault.WorkLimit, machine.Values.Fault);
        Assert.Equal(SnapshotError.None, Snapshot.Restore(Snapshot.Take(machine), machine.Image, limits).Error);
    }

    [Fact]
    public void A_snapshot_in_which_the_attributes_of_an_object_are_not_a_dict_is_rejected()
    {
        PythonMachine machine = Run("class A: pass\nitem = A()\nitem.__dict__");
        ((InstanceObject)machine.Values.FindVariable("item").Ref!).SlotAt(0) = 1L;
        Assert.Equal(SnapshotError.State, Snapshot.Restore(Snapshot.Take(machine), machine.Image).Error);
    }

    /// <summary>An inline cache reads the slot of any object that has the shape.</summary>
    [Fact]
    public void A_snapshot_in_which_a_list_has_the_shape_of_an_instance_is_rejected()
    {
        PythonMachine machine = Run("class A: pass\nitem = A()\nitem.x = 1\nitems = []");
        machine.Values.FindVariable("items").Object!.Shape = machine.Values.FindVariable("item").Object!.Shape;
        Assert.Equal(SnapshotError.State, Snapshot.Restore(Snapshot.Take(machine), machine.Image).Error);
    }

    /// <summary>IRIDIUM_FUZZ raises the number of snapshots.</summary>
    [Theory]
    [MemberData(nameof(Programs))]
    [Trait("Category", "Long")]
    public void A_corrupt_snapshot_is_rejected_or_can_run(string name)
    {
        int rounds = int.TryParse(Environment.GetEnvironmentVariable("IRIDIUM_FUZZ"), out int asked) ? asked : 2000;
        VerifiedImage image = Compile(name);
        var machine = new PythonMachine(image);
        Interpreter.Instance.Run(machine, 500, []);
        byte[] snapshot = Snapshot.Take(machine);
        var random = new Random(1);
        for (int round = 0; round < rounds; round++)
        {
            byte[] changed = [.. snapshot];
            for (int left = random.Next(1, 4); left > 0; left--)
                changed[random.Next(53, changed.Length - 4)] = (byte)random.Next(256);
            BitConverter.TryWriteBytes(changed.AsSpan(^4..), Snapshot.Checksum(changed.AsSpan(..^4)));
            RestoreResult restored = Snapshot.Restore(changed, image);
            if (!restored.Succeeded)
                continue;
            Assert.NotEmpty(Interpreter.Instance.Run(restored.Machine, 2000, []).ToText());
            PythonTraceback.Of(restored.Machine);
            Snapshot.Take(restored.Machine);
        }
    }

    private static PythonMachine Run(string source)
    {
        byte[] image = PythonScript.Compile(source).Image!;
        var machine = new PythonMachine(Verifier.Verify(image, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!);
        while (!machine.State.Ended)
            Interpreter.Instance.Run(machine, 1000, []);
        return machine;
    }

    private static VerifiedImage Compile(string name)
    {
        PythonScript script = PythonScript.Compile(File.ReadAllText(Path.Combine(Folder, name + ".py")), name + ".py");
        Assert.Empty(script.Errors);
        return Verifier.Verify(script.Image!, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!;
    }

    [Fact]
    public void No_two_members_of_the_library_have_one_name()
    {
        LibraryNames names = LibraryNames.Of(StandardLibrary.Instance);
        foreach (Value member in StandardLibrary.Instance.Members.Values.SelectMany(members => members.Values))
            if (member.Ref is HeapObject item)
                Assert.True(item == names.Find(names.NameOf(item)), names.NameOf(item));
    }
}
