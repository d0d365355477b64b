using Iridium.Palladium.Exchange;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Execution;

// What a link opens: one function of one instance.
internal sealed partial class LinkContent
{
    /// <summary>The URL is a third longer, and servers and proxies accept a request line of 8 KB.</summary>
    private const int MaxBytes = 4000;

    /// <summary>Anyone who has a link can use it, so it expires even if its creator sets no lifetime.</summary>
    public static readonly TimeSpan DefaultLifetime = TimeSpan.FromDays(7);

    /// <summary>Keeps the expiry time far inside the range of <c>DateTimeOffset</c>.</summary>
    public static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(3650);

    public ProgramId ProgramId => ProgramId.Parse(Tenant, Program);

    /// <summary>Returns the link of a program's <c>link()</c>.</summary>
    /// <param name="cause">Identifies that request, so that a repetition cannot be used once more.</param>
    public static LinkContent Of(HostCallRequest.Link request, Guid cause) =>
        new()
        {
            Id = BitConverter.ToUInt64(cause.ToByteArray()),
            Function = request.Function,
            Arguments = request.Arguments.ToByteString(),
            IsOnce = request.IsOnce,
            Title = request.Page.Title,
            Text = request.Page.Text,
            Button = request.Page.Button,
        };

    /// <summary>Checks what its maker has chosen, and sets its expiry.</summary>
    /// <param name="lifetime">Null for the default.</param>
    /// <exception cref="ArgumentException">The link cannot be made.</exception>
    public void Begin(DateTimeOffset now, TimeSpan? lifetime)
    {
        Names.ValidateNonEmpty(Function, null!, "function's name");
        // In a test, the name begins with that of the function's module.
        if (Function.Split(':')[^1].StartsWith('_'))
            throw new ArgumentException(
                $"A link cannot call {Function}(), because its name starts with an underscore."
            );
        if (lifetime <= TimeSpan.Zero || lifetime > MaxLifetime)
            throw new ArgumentException($"A link must expire in the future, and within {MaxLifetime.Days:N0} days.");
        if (CalculateSize() > MaxBytes)
            throw new ArgumentException(
                $"A link holds {MaxBytes:N0} bytes, and this one needs {CalculateSize():N0}. Keep large data in "
                    + "the program, and refer to it, or shorten the page's text."
            );
        ExpiresAt = (now + (lifetime ?? DefaultLifetime)).ToUnixTimeMilliseconds();
    }

    /// <summary>Says what it opens, for the audit log. An argument could contain data.</summary>
    public string Describe() => $"link {Id:x} to {Function}() of {Program}";

    public bool HasExpired(DateTimeOffset now) => now.ToUnixTimeMilliseconds() >= ExpiresAt;

    /// <summary>Returns whether an instance is the link's own, and not a later one of that name.</summary>
    /// <param name="restarts">After <c>end(delete=True)</c>, only this tells a successor in the same row apart.</param>
    public bool Opens(long instance, int restarts) => instance == Instance && restarts == Restarts;

    /// <param name="nonce">Tells this use from all others.</param>
    public LinkUse ToUse(long nonce, bool isForm) =>
        new(Instance, Restarts, ExpiresAt, new(Arguments.ToByteArray(), IsJson, isForm), IsOnce ? nonce | 1 : 0);
}
