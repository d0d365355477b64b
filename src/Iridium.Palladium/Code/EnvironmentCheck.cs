using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// Warns where a deployed script reads the environment. That is empty, so <c>os.getenv("TOKEN")</c> would send
/// "Bearer None" in a run that succeeds.
/// </summary>
internal static class EnvironmentCheck
{
    public static void Run(ModuleIndex index)
    {
        foreach (Place place in index.Places)
        {
            if (place is not { Syntax: Expression.Name or Expression.Attribute, IsTarget: false })
                continue;
            bool isWritten =
                place.Parent is { IsTarget: true, Syntax: Expression.Subscript item } && place.Is(item.Value);
            if (!isWritten && index.OriginOf((Expression)place.Syntax) is "os.environ" or "os.getenv")
                index.Warn(
                    place.Span,
                    "os.environ is empty, because a deployed script has no environment variables",
                    "declare a value with setting(), or keep a key in a secret and name it in a request with secret="
                );
        }
    }
}
