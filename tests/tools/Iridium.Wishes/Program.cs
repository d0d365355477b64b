using System.Text.Json;
using Iridium.Wishes;

string url = Environment.GetEnvironmentVariable("IRIDIUM_WISHES_URL") ?? "http://127.0.0.1:9177";
string[] names = [.. args.Skip(1)];
if (names.FirstOrDefault(name => !Wish.All.Any(wish => name == wish.Id || name == wish.Set)) is { } unknown)
    return Fail(
        $"There is no wish or set '{unknown}'. The wishes are {string.Join(", ", Wish.All.Select(one => one.Id))}."
    );
Wish[] wishes = [.. Wish.All.Where(wish => names is [] || names.Contains(wish.Id) || names.Contains(wish.Set))];

return args switch
{
    ["serve", ..] => await ServeAsync(),
    ["wish", _] when wishes is [var wish] => Print(wish.Prompt),
    ["check", ..] => await CheckAsync(),
    _ => Fail("Usage: scripts/dev/wishes serve [ID...] | wish ID | check [ID...]. A set's name stands for its IDs."),
};

async Task<int> ServeAsync()
{
    await using Server server = await Server.StartAsync(url, wishes);
    Print(
        JsonSerializer.Serialize(
            new
            {
                server.Url,
                server.AdminToken,
                server.Tokens,
            },
            JsonSerializerOptions.Web
        )
    );
    await server.WaitForShutdownAsync();
    return 0;
}

async Task<int> CheckAsync()
{
    const int Shown = 12;
    List<Wish> passed = [];
    foreach (Wish wish in wishes)
    {
        Script[] drafts;
        try
        {
            drafts = await Server.GetFirstDraftsAsync(url, wish);
        }
        catch (HttpRequestException failed)
        {
            return Fail(
                $"{url} does not serve {wish.Id}: {failed.Message} Keep `serve` running until after the check."
            );
        }
        IReadOnlyList<string> differences = drafts is []
            ? ["nothing was proposed"]
            : await Check.RunAsync(wish, drafts);
        if (differences is [])
            passed.Add(wish);
        Print($"{wish.Id}  {(differences is [] ? "pass" : "FAIL")}");
        foreach (string difference in differences.Take(Shown))
            Print($"    {difference}");
        if (differences.Count > Shown)
            Print($"    and {differences.Count - Shown} more");
    }
    foreach (IGrouping<string, Wish> set in wishes.GroupBy(wish => wish.Set))
        Print($"{set.Key}: {set.Count(passed.Contains)} of {set.Count()}");
    return passed.Count == wishes.Length ? 0 : 1;
}

static int Print(string text)
{
    Console.WriteLine(text);
    return 0;
}

static int Fail(string message)
{
    Console.Error.WriteLine(message);
    return 2;
}
