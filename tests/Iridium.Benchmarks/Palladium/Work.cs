namespace Iridium.Benchmarks.Palladium;

/// <summary>What a program of a kind does all day, in the languages that take part; each defines <c>work()</c>.</summary>
/// <param name="Target">How fast compiled code must be, and the interpreter, beside CPython.</param>
/// <param name="Lua">Empty if Lua has no such thing.</param>
internal sealed record Work(string Name, Speed Target, string Python, string Lua, string JavaScript)
{
    public static readonly Work[] All =
    [
        new("lists", Speed.Code, """
            def work():
                total = 0
                for turn in range(10):
                    items = []
                    for number in range(100000):
                        items.append(number)
                    for index in range(len(items)):
                        items[index] = items[index] + turn
                    for item in items:
                        total += item
                return total
            """, """
            function work()
                local total = 0
                for turn = 0, 9 do
                    local items = {}
                    for number = 0, 99999 do items[#items + 1] = number end
                    for index = 1, #items do items[index] = items[index] + turn end
                    for _, item in ipairs(items) do total = total + item end
                end
                return total
            end
            """, """
            function work() {
                let total = 0;
                for (let turn = 0; turn < 10; turn++) {
                    const items = [];
                    for (let number = 0; number < 100000; number++) items.push(number);
                    for (let index = 0; index < items.length; index++) items[index] = items[index] + turn;
                    for (const item of items) total += item;
                }
                return total;
            }
            """),
        new("dicts", Speed.Code, """
            def work():
                total = 0
                for turn in range(10):
                    found = {}
                    for number in range(50000):
                        key = number % 1000
                        found[key] = found.get(key, 0) + number
                    for key, value in found.items():
                        if key in found:
                            total += value
                return total
            """, """
            function work()
                local total = 0
                for turn = 0, 9 do
                    local found = {}
                    for number = 0, 49999 do
                        local key = number % 1000
                        found[key] = (found[key] or 0) + number
                    end
                    for key, value in pairs(found) do
                        if found[key] then total = total + value end
                    end
                end
                return total
            end
            """, """
            function work() {
                let total = 0;
                for (let turn = 0; turn < 10; turn++) {
                    const found = new Map();
                    for (let number = 0; number < 50000; number++) {
                        const key = number % 1000;
                        found.set(key, (found.get(key) ?? 0) + number);
                    }
                    for (const [key, value] of found) if (found.has(key)) total += value;
                }
                return total;
            }
            """),
        new("calls", Speed.Code, """
            def fib(n):
                if n < 2:
                    return n
                return fib(n - 1) + fib(n - 2)

            def work():
                return fib(28)
            """, """
            function fib(n)
                if n < 2 then return n end
                return fib(n - 1) + fib(n - 2)
            end
            function work() return fib(28) end
            """, """
            function fib(n) { return n < 2 ? n : fib(n - 1) + fib(n - 2); }
            function work() { return fib(28); }
            """),
        new("methods", Speed.Code, """
            class Account:
                def __init__(self):
                    self.balance = 0

                def add(self, amount):
                    self.balance += amount

            def work():
                account = Account()
                for amount in range(1000000):
                    account.add(amount)
                return account.balance
            """, """
            local Account = {}
            Account.__index = Account
            function Account.new() return setmetatable({ balance = 0 }, Account) end
            function Account:add(amount) self.balance = self.balance + amount end
            function work()
                local account = Account.new()
                for amount = 0, 999999 do account:add(amount) end
                return account.balance
            end
            """, """
            class Account {
                constructor() { this.balance = 0; }
                add(amount) { this.balance += amount; }
            }
            function work() {
                const account = new Account();
                for (let amount = 0; amount < 1000000; amount++) account.add(amount);
                return account.balance;
            }
            """),
        new("records", Speed.Code, """
            ORDERS = [{"id": n, "country": "DE" if n % 3 else "FR", "total": n * 1.5, "tags": ["new"] * (n % 2)} for n in range(1000)]

            def is_large(order, least=100, country="DE"):
                return order["country"] == country and order["total"] > least and not order["tags"]

            def work():
                found = 0
                for turn in range(100):
                    for place, order in enumerate(ORDERS):
                        if is_large(order, least=500) or "gift" in order:
                            found += place
                        for key, value in order.items():
                            if value is None:
                                found += 1
                return found
            """, "", ""),
        new("generators", Speed.Library, """
            def work():
                numbers = list(range(1000))
                total = 0
                for turn in range(300):
                    total += sum(number * 2 for number in numbers if number % 3) + any(number < 0 for number in numbers)
                return total
            """, "", ""),
        new("texts", Speed.Library, """
            def work():
                total = 0
                for turn in range(20):
                    lines = []
                    for number in range(5000):
                        lines.append(f"{number}: item {number * turn}, {turn}")
                    text = "\n".join(lines)
                    for line in text.split("\n"):
                        total += len(line.upper().split(", ")[0])
                return total
            """, """
            function work()
                local total = 0
                for turn = 0, 19 do
                    local lines = {}
                    for number = 0, 4999 do
                        lines[#lines + 1] = number .. ": item " .. number * turn .. ", " .. turn
                    end
                    local text = table.concat(lines, "\n")
                    for line in text:gmatch("[^\n]+") do total = total + #line:upper():match("^[^,]*") end
                end
                return total
            end
            """, """
            function work() {
                let total = 0;
                for (let turn = 0; turn < 20; turn++) {
                    const lines = [];
                    for (let number = 0; number < 5000; number++)
                        lines.push(`${number}: item ${number * turn}, ${turn}`);
                    for (const line of lines.join("\n").split("\n"))
                        total += line.toUpperCase().split(", ")[0].length;
                }
                return total;
            }
            """),
        new("words", Speed.Library, """
            TEXT = " ".join(["the quick brown fox jumps over", "a lazy dog and", "runs from the other fox"] * 2000)

            def work():
                total = 0
                for turn in range(10):
                    counts = {}
                    for word in TEXT.split():
                        counts[word] = counts.get(word, 0) + 1
                    total += counts["fox"]
                return total
            """, """
            local parts = {}
            for _ = 1, 2000 do
                parts[#parts + 1] = "the quick brown fox jumps over a lazy dog and runs from the other fox"
            end
            local text = table.concat(parts, " ")
            function work()
                local total = 0
                for turn = 1, 10 do
                    local counts = {}
                    for word in text:gmatch("%S+") do counts[word] = (counts[word] or 0) + 1 end
                    total = total + counts["fox"]
                end
                return total
            end
            """, """
            const text = Array(2000).fill("the quick brown fox jumps over a lazy dog and runs from the other fox").join(" ");
            function work() {
                let total = 0;
                for (let turn = 0; turn < 10; turn++) {
                    const counts = new Map();
                    for (const word of text.split(" ")) counts.set(word, (counts.get(word) ?? 0) + 1);
                    total += counts.get("fox");
                }
                return total;
            }
            """),
        new("sorting", Speed.Library, """
            def work():
                items = []
                seed = 1
                for turn in range(50000):
                    seed = seed * 1103515245 % 2147483648
                    items.append((seed, turn))
                numbers = sorted([pair[0] for pair in items])
                items.sort(key=lambda pair: pair[0])
                return items[100][0] + numbers[100]
            """, """
            function work()
                local items, numbers = {}, {}
                local seed = 1
                for turn = 0, 49999 do
                    seed = seed * 1103515245 % 2147483648
                    items[turn + 1] = { seed, turn }
                    numbers[turn + 1] = seed
                end
                table.sort(numbers)
                table.sort(items, function(one, other) return one[1] < other[1] end)
                return items[101][1] + numbers[101]
            end
            """, """
            function work() {
                const items = [];
                let seed = 1n;
                for (let turn = 0; turn < 50000; turn++) {
                    seed = seed * 1103515245n % 2147483648n;
                    items.push([Number(seed), turn]);
                }
                const numbers = items.map(pair => pair[0]).sort((one, other) => one - other);
                items.sort((one, other) => one[0] - other[0]);
                return items[100][0] + numbers[100];
            }
            """),
        new("json", Speed.Library, """
            import json

            ORDERS = [{"id": n, "customer": f"name {n}", "paid": n % 2 == 0, "lines": [n, n * 1.5, None]} for n in range(2000)]

            def work():
                total = 0
                for turn in range(10):
                    text = json.dumps(ORDERS)
                    total += len(json.loads(text)) + len(text)
                return total
            """, "", ""),
    ];
}

/// <summary>What a program mostly waits for: code of its own, or the library.</summary>
internal enum Speed
{
    Code, Library,
}
