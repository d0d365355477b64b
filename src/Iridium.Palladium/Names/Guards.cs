using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>
/// The parts of a source that are prepared for something unsupported: they catch its error, or run only after a feature
/// test.
/// </summary>
internal sealed class Guards(SourceText source)
{
    // The other bits are the kinds of error that a region is prepared for.
    private const int Unreachable = 1 << 30,
        Probing = 1 << 29,
        AnyError = Probing - 1;

    /// <summary>Nested conditions are each searched, so long ones would take quadratic time.</summary>
    private const int MaxTestLength = 500;

    /// <summary>A condition that mentions one of these depends on the platform or on what the library offers.</summary>
    private static readonly string[] FeatureTests =
    [
        "sys.version",
        "hexversion",
        "version_info",
        "PY2",
        "PY3",
        "hasattr(",
        "getattr(",
        " in dir(",
        "find_spec(",
        "sys.modules",
        "sys.platform",
        "sys.implementation",
        "os.name",
        "platform.",
    ];

    private readonly List<(Span Span, int Mask)> _regions = [];
    private int[]? _masks;

    /// <summary>Variables that record the outcome of a feature test, such as <c>HAS_NUMPY</c>.</summary>
    public HashSet<string> Flags { get; } = [];

    public bool IsUnreachable(Span span) => (MaskAt(span) & Unreachable) != 0;

    public bool Handles(SourceErrorKind kind, Span span) => (MaskAt(span) & Bit(kind)) != 0;

    /// <summary>Whether the code catches an error by its name, and not merely among all others.</summary>
    public bool Expects(SourceErrorKind kind, Span span) =>
        Handles(kind, span) && (MaskAt(span) & AnyError) != AnyError;

    /// <summary>
    /// Whether the code expects that a name may be missing: it catches <c>NameError</c> by name, or depends on a
    /// feature test.
    /// </summary>
    public bool IsProbing(Span span) => (MaskAt(span) & Probing) != 0;

    public bool IsFeatureTest(Expression test)
    {
        bool isEmptyOrTooLong =
            test.Span.Start >= test.Span.End
            || test.Span.End > Math.Min(source.Text.Length, test.Span.Start + MaxTestLength);
        if (isEmptyOrTooLong)
            return false;
        ReadOnlySpan<char> text = source.Text.AsSpan(test.Span.Start..test.Span.End);
        foreach (string word in FeatureTests)
            if (text.Contains(word, StringComparison.Ordinal))
                return true;
        return Flags.Count > 0 && ReadsFlag(test);
    }

    /// <summary>
    /// Whether a handler for these exception types catches an error. Null stands for a bare <c>except</c>.
    /// </summary>
    public static bool Catches(Expression? types, SourceErrorKind kind) => (CaughtBy(types) & Bit(kind)) != 0;

    public void AddHandled(ImmutableArray<Statement> body, IEnumerable<Expression?> handledTypes) =>
        Add(SpanOf(body), handledTypes.Aggregate(0, (mask, types) => mask | CaughtBy(types)));

    public void AddConditional(Span span) => Add(span, AnyError | Probing);

    public void AddUnreachable(Span span) => Add(span, AnyError | Unreachable);

    public static Span SpanOf(ImmutableArray<Statement> body) =>
        body.IsDefaultOrEmpty ? default : new Span(body[0].Span.Start, body[^1].Span.End);

    private bool ReadsFlag(Expression test) =>
        test switch
        {
            Expression.Name name => Flags.Contains(name.Id),
            Expression.Unary { Operand: Expression.Name name } => Flags.Contains(name.Id),
            Expression.Comparison(Expression.Name name, [("is" or "is not", _)], _) => Flags.Contains(name.Id),
            Expression.Boolean all => all.Operands.Any(ReadsFlag),
            _ => false,
        };

    private static int CaughtBy(Expression? types) =>
        types switch
        {
            null or Expression.Name { Id: "Exception" or "BaseException" } => AnyError,
            Expression.Tuple several => several.Items.Aggregate(0, (mask, type) => mask | CaughtBy(type)),
            Expression.Name { Id: "ImportError" or "ModuleNotFoundError" } => Bit(SourceErrorKind.ImportError)
                | Bit(SourceErrorKind.ModuleNotFoundError),
            Expression.Name { Id: "OSError" or "IOError" or "EnvironmentError" } => Bit(
                SourceErrorKind.PermissionError
            ),
            Expression.Name { Id: "NameError" } => Bit(SourceErrorKind.NameError) | Probing,
            Expression.Name name when Enum.TryParse(name.Id, out SourceErrorKind kind) => Bit(kind),
            _ => 0,
        };

    private static int Bit(SourceErrorKind kind) => 1 << (int)kind;

    private void Add(Span span, int mask)
    {
        if (mask != 0 && span.Start < span.End)
            _regions.Add((span, mask));
    }

    private int MaskAt(Span place)
    {
        if (_regions.Count == 0 || place.Start >= source.Text.Length)
            return 0;
        return (_masks ??= MasksByPosition())[place.Start];
    }

    /// <summary>Any number of regions can overlap, so an entry is written only if it gains a bit.</summary>
    private int[] MasksByPosition()
    {
        int[] masks = new int[source.Text.Length];
        int[] filled = new int[32];
        foreach ((Span span, int mask) in _regions.OrderBy(region => region.Span.Start))
        {
            int end = Math.Min(span.End, masks.Length),
                start = end;
            for (int bit = 0; bit < filled.Length; bit++)
            {
                if ((mask >> bit & 1) == 0)
                    continue;
                start = Math.Min(start, filled[bit]);
                filled[bit] = Math.Max(filled[bit], end);
            }
            for (int index = Math.Max(start, span.Start); index < end; index++)
                masks[index] |= mask;
        }
        return masks;
    }
}
