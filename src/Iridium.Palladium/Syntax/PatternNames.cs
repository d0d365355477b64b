namespace Iridium.Palladium.Syntax;

/// <summary>The names that a pattern binds, from left to right.</summary>
internal static class PatternNames
{
    public static void Collect(Pattern pattern, List<string> names)
    {
        switch (pattern)
        {
            case Pattern.Capture { Name: { } name }:
                names.Add(name);
                break;
            case Pattern.Star { Name: { } name }:
                names.Add(name);
                break;
            case Pattern.As named:
                Collect(named.Inner, names);
                names.Add(named.Name);
                break;
            case Pattern.Or or:
                Collect(or.Alternatives[0], names);
                break;
            case Pattern.Sequence sequence:
                foreach (Pattern item in sequence.Items)
                    Collect(item, names);
                break;
            case Pattern.Mapping mapping:
                foreach (MappingPatternItem item in mapping.Items)
                    Collect(item.Value, names);
                if (mapping.Rest is not null)
                    names.Add(mapping.Rest);
                break;
            case Pattern.Class type:
                foreach (Pattern item in type.Positional)
                    Collect(item, names);
                foreach (KeywordPattern item in type.Keywords)
                    Collect(item.Value, names);
                break;
        }
    }
}
