using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>Finds a program's rows, whose keys begin with its tenant, by its instance alone.</summary>
internal static class Owned
{
    /// <summary>Returns an expression for the id of a program's tenant, which is null once it is deleted.</summary>
    public static SqlText TenantOf(long instance) =>
        $"(SELECT k.tenant FROM iridium_program k WHERE k.instance = {instance})";

    /// <summary>Returns the condition that a row of the innermost table belongs to a program.</summary>
    public static SqlText By(long instance) => $"tenant = {TenantOf(instance)} AND instance = {instance}";

    /// <summary>Like <see cref="By"/>, for a row of <c>iridium_program</c> in an outer query.</summary>
    public static readonly SqlText ByOuter = $"tenant = iridium_program.tenant AND instance = iridium_program.instance";
}
