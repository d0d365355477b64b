using System.Reflection;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Jobs;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.RateLimits;

namespace Iridium.Actors.Tests.Simulator;

[Trait("Category", "Core")]
public sealed class StateMachineTests
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    [Theory]
    [InlineData(typeof(ActivationMachine))]
    [InlineData(typeof(ProgramLoader))]
    [InlineData(typeof(Probation))]
    [InlineData(typeof(RequestIntake))]
    [InlineData(typeof(RequestBatcher))]
    [InlineData(typeof(StepPlanner))]
    [InlineData(typeof(StepChannel))]
    [InlineData(typeof(StepRecorder))]
    [InlineData(typeof(CommitPipeline))]
    [InlineData(typeof(OutputFeed))]
    [InlineData(typeof(MemoryUse))]
    [InlineData(typeof(PendingWork))]
    [InlineData(typeof(Passivator))]
    [InlineData(typeof(RowRelease))]
    [InlineData(typeof(TransmitterMachine))]
    [InlineData(typeof(PlacementMachine))]
    [InlineData(typeof(LeaseMachine))]
    [InlineData(typeof(MembershipMachine))]
    [InlineData(typeof(StoreJoinMachine))]
    [InlineData(typeof(SchedulerMachine))]
    [InlineData(typeof(JobMachine))]
    [InlineData(typeof(InboxCheck))]
    [InlineData(typeof(InboxMachine))]
    [InlineData(typeof(InboxScanner))]
    [InlineData(typeof(RateLimitMachine))]
    [InlineData(typeof(RateLimitQueue))]
    public void A_state_machine_and_its_host_interface_have_no_actors_clocks_tasks_or_locks(Type machine)
    {
        Type host = machine
            .GetConstructors()
            .Single()
            .GetParameters()
            .Single(parameter => parameter.Name == "host")
            .ParameterType;
        Type[] types = [machine, host, .. host.GetInterfaces()];

        Assert.DoesNotContain(types.SelectMany(TypesUsedBy), IsImpure);
    }

    [Fact]
    public void No_actor_of_a_node_can_look_up_services()
    {
        IEnumerable<Type> node = typeof(VmActor).Assembly.GetTypes().Where(IsPartOfActors);

        Assert.DoesNotContain(node, type => TypesUsedBy(type).Contains(typeof(NodeServices)));
    }

    private static bool IsPartOfActors(Type type) =>
        (type.Namespace == typeof(VmActor).Namespace || type.Namespace == typeof(TransmitterMachine).Namespace)
        && (type.DeclaringType ?? type).Name is not (nameof(NodeAccessor) or nameof(NodeServices));

    private static bool IsImpure(Type type) =>
        type.Namespace?.Split('.') is ["Akka", ..] or ["System", "Threading", ..] || type == typeof(TimeProvider);

    private static IEnumerable<Type> TypesUsedBy(Type type) =>
        type.GetFields(Declared)
            .Select(field => field.FieldType)
            .Concat(type.GetMethods(Declared).SelectMany(TypesUsedBy))
            .SelectMany(used => used.GenericTypeArguments.Append(used));

    private static IEnumerable<Type> TypesUsedBy(MethodInfo method) =>
        method
            .GetParameters()
            .Select(parameter => parameter.ParameterType)
            .Concat(method.GetMethodBody()?.LocalVariables.Select(local => local.LocalType) ?? [])
            .Append(method.ReturnType);
}
