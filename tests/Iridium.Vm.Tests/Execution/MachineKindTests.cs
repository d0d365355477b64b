using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Vm.Tests.Execution;

public sealed class MachineKindTests
{
    [Fact]
    public void An_assembly_image_runs_only_on_an_assembly_machine()
    {
        var image = VerifiedImage.FromCode([5, 0, 0, 0]);
        var id = new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11);

        Assert.Equal(id, Assert.IsType<AssemblyMachine>(Machine.Create(image, id: id)).Id);
        Assert.Throws<ArgumentException>(() => new PythonMachine(image));
    }
}
