using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Localization;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>Puts each text in brackets, for the requests that accept the language <see cref="Tag"/>.</summary>
internal sealed class PseudoLanguage : IStringLocalizerFactory, IStringLocalizer, IStartupFilter
{
    public const string Tag = "de-XA";

    /// <summary>The names that it was asked for.</summary>
    public ConcurrentDictionary<string, bool> Asked { get; } = [];

    public LocalizedString this[string name] =>
        CultureInfo.CurrentUICulture.Name == Tag && (Asked[name] = true)
            ? new(name, $"⟦{name}⟧")
            : new(name, name, resourceNotFound: true);

    public LocalizedString this[string name, params object[] arguments] => throw new NotSupportedException();

    public IEnumerable<LocalizedString> GetAllStrings(bool includeParentCultures) => throw new NotSupportedException();

    public IStringLocalizer Create(Type resourceSource) => this;

    public IStringLocalizer Create(string baseName, string location) => this;

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
        application =>
            next(
                application.Use(
                    async (context, rest) =>
                    {
                        if (context.Request.Headers.AcceptLanguage == Tag)
                            CultureInfo.CurrentCulture = CultureInfo.CurrentUICulture = new Culture();
                        await rest(context);
                    }
                )
            );

    /// <summary>The tests run without the system's cultures, so this one is made from the invariant one.</summary>
    public sealed class Culture : CultureInfo
    {
        public Culture()
            : base("")
        {
            NumberFormat.NumberGroupSeparator = ".";
            NumberFormat.NumberDecimalSeparator = ",";
            DateTimeFormat.ShortTimePattern = "H.mm";
        }

        public override string Name => Tag;
    }
}
