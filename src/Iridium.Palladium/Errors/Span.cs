namespace Iridium.Palladium.Errors;

/// <summary>A range in a source file, with an exclusive end.</summary>
internal readonly record struct Span(int Start, int End)
{
    public Span To(Span other) => new(Start, other.End);
}
