namespace Iridium.MultiNode.Processes;

/// <summary>Sagas with timers between accounts, whose books show a step that was lost or repeated.</summary>
internal static class Bank
{
    public const int Accounts = 8;

    /// <summary>A transfer debits one account, and credits another. Every fifth is declined, and refunded.</summary>
    public const string Account = """
        import asyncio
        from iridium import call, instance, migration, send
        debited, credited, completed, refunded, reminded, migrated = [], [], [], [], [], []

        async def transfer(number, to):
            debited.append(number)
            send(_remind, number, after=1)
            await asyncio.sleep(0.05)
            try:
                await call(instance("account", to).credit, number)
            except ValueError:
                refunded.append(number)
                return False
            completed.append(number)
            return True

        def credit(number):
            if number % 5 == 0:
                raise ValueError("declined")
            credited.append(number)

        def _remind(number):
            reminded.append(number)

        def ping():
            pass

        def books():
            return dict(Debited=debited, Credited=credited, Completed=completed, Refunded=refunded,
                        Reminded=reminded, Migrated=migrated)
        """;

    /// <summary>Waits until all sagas, timers and migrations have ended, and checks that each ran once.</summary>
    /// <returns>The numbers of all transfers, in order.</returns>
    public static async Task<int[]> CheckBooks(NodeApi api, int migrations)
    {
        Books[] books = await Task.WhenAll(
            Enumerable
                .Range(0, Accounts)
                .Select(key =>
                    Wait.Until(
                        $"account/{key} finishes its sagas, timers and migrations",
                        () => api.Call<Books>($"account/{key}", "books"),
                        own => own.IsSettled && own.Migrated.Length >= migrations
                    )
                )
        );
        // An account that had settled early can have been credited since.
        books = await Task.WhenAll(books.Select((_, key) => api.Call<Books>($"account/{key}", "books")));

        int[] debited = All(own => own.Debited);
        Assert.Distinct(debited);
        Assert.Equal(debited, All(own => own.Reminded));
        Assert.Equal(debited.Where(number => number % 5 == 0), All(own => own.Refunded));
        Assert.Equal(debited.Where(number => number % 5 != 0), All(own => own.Completed));
        Assert.Equal(All(own => own.Completed), All(own => own.Credited));
        Assert.All(books, own => Assert.Equal(Enumerable.Range(0, migrations), own.Migrated));
        return debited;

        int[] All(Func<Books, int[]> numbers) => [.. books.SelectMany(numbers).Order()];
    }

    private sealed record Books(
        int[] Debited,
        int[] Credited,
        int[] Completed,
        int[] Refunded,
        int[] Reminded,
        int[] Migrated
    )
    {
        public bool IsSettled =>
            Completed.Length + Refunded.Length >= Debited.Length && Reminded.Length >= Debited.Length;

        public override string ToString() =>
            $"unfinished: [{string.Join(' ', Debited.Except(Completed).Except(Refunded))}], "
            + $"not reminded: [{string.Join(' ', Debited.Except(Reminded))}], migrations: {Migrated.Length}";
    }
}
