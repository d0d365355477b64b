using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Names;

/// <summary>Resolves each name in a scope to its storage, after the uses in all scopes are known.</summary>
internal static class NameResolver
{
    /// <summary>The cell through which a class's functions reach the class. <c>super()</c> needs it.</summary>
    public const string ClassCell = "__class__";

    /// <summary>The hidden first parameter of code that resolves names in a class namespace.</summary>
    public const string Namespace = ".namespace";

    /// <summary>Creates the variables of a scope.</summary>
    public static void Bind(Scope scope)
    {
        if (scope.Kind == ScopeKind.Class)
            scope.Variables.Add(ClassCell, new Variable(ClassCell, scope));
        if (!scope.HasVariables)
            return;
        foreach ((string name, NameUse use) in scope.Uses)
        {
            bool own =
                (use & (NameUse.Bound | NameUse.Parameter)) != 0 && (use & (NameUse.Global | NameUse.Nonlocal)) == 0;
            if (own)
                scope.Variables.Add(name, new Variable(name, scope));
        }
    }

    public static void Resolve(Scope scope, ErrorList errors)
    {
        foreach ((string name, NameUse use) in scope.Uses)
        {
            errors.Source.Spend(scope.Height * (32 + name.Length) / 512);
            Variable? variable = null;
            if ((use & NameUse.Nonlocal) != 0)
            {
                variable = FindAround(scope, name);
                if (variable is null)
                    errors.Add(scope.Nonlocals[name], ErrorMessages.NoNonlocal(name));
                else
                    variable.IsDeclaredNonlocal = true;
            }
            else if (scope.HasVariables && scope.Variables.TryGetValue(name, out Variable? own))
                variable = own;
            else if ((use & (NameUse.Global | NameUse.Bound)) == 0)
                variable = FindAround(scope, name);
            scope.Resolve(name, variable);
            if (variable is not null && variable.Owner.Frame != scope.Frame)
                Capture(scope, variable, errors.Source);
        }
    }

    /// <summary>Finds a variable in an enclosing scope. A class's names are not visible, except for its cell.</summary>
    private static Variable? FindAround(Scope scope, string name)
    {
        for (Scope? around = scope.Parent; around is not null; around = around.Parent)
        {
            if ((around.UseOf(name) & NameUse.Global) != 0 && around.HasVariables)
                return null;
            bool visible = around.HasVariables || name == ClassCell && scope.HasVariables && around != scope.Frame;
            if (visible && around.Variables.TryGetValue(name, out Variable? variable))
                return variable;
        }
        return null;
    }

    /// <summary>Passes a variable through every frame between its owner and its user.</summary>
    private static void Capture(Scope scope, Variable variable, SourceText source)
    {
        variable.IsCell = true;
        for (Scope frame = scope.Frame; frame != variable.Owner.Frame; frame = frame.Parent!.Frame)
        {
            if (!frame.Capture(variable))
                return;
            // The image has the name once for each frame.
            source.Spend(1 + variable.Name.Length / 16);
        }
    }
}
