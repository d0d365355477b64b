using System.IO.Compression;
using System.Text;
using Iridium.Palladium.Debugging;
using Iridium.Palladium.Tests.Upgrades;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Library.Modules;

/// <summary>What the file system does beyond CPython's behavior, which the programs in <c>Python</c> check.</summary>
public sealed class FileSystemTests
{
    private const string Attempt = """
        def attempt(action):
            try:
                return repr(action())
            except OSError as error:
                return f"{type(error).__name__} {error.errno}"

        """;

    [Theory]
    [InlineData("open('/etc/passwd')", "FileNotFoundError 2")]
    [InlineData("open('../../../../etc/passwd')", "FileNotFoundError 2")]
    [InlineData("os.listdir('/proc/self')", "FileNotFoundError 2")]
    [InlineData("os.listdir('/..')", "['app', 'dev', 'tmp', 'usr']")]
    [InlineData("os.symlink('/', 'root')", "PermissionError 1")]
    [InlineData("open('/usr/share/zoneinfo/UTC', 'w')", "PermissionError 13")]
    [InlineData("open('/usr/share/zoneinfo/UTC', 'rb').read(4)", "b'TZif'")]
    [InlineData("open('rates/a.csv').read()", "'1'")]
    [InlineData("open('/app/rates/a.csv', 'a')", "PermissionError 13")]
    [InlineData("os.remove('rates/a.csv')", "PermissionError 13")]
    [InlineData("os.rename('rates', 'other')", "PermissionError 13")]
    [InlineData("(open('b', 'w'), os.replace('b', 'rates/a.csv'))", "PermissionError 13")]
    [InlineData("open('rates/b.csv', 'w') and os.listdir('rates')", "['a.csv', 'b.csv']")]
    [InlineData("os.makedirs('a/' * 3000)", "OSError 36")]
    [InlineData("open('a', 'wb').truncate(1 << 40)", "OSError 28")]
    [InlineData("(f := open('a', 'wb'), f.seek(2**63 - 1), f.write(b'a'))", "OSError 28")]
    public void A_program_sees_only_its_own_files_and_cannot_change_mounted_ones(string action, string expected)
    {
        PythonScript script = Compile($"import os\n{Attempt}def f(): return attempt(lambda: {action})", "1");

        Assert.Equal(expected, script.Start().Call<string>("f"));
    }

    [Fact]
    public void A_full_file_system_raises_an_error_and_deleting_makes_room()
    {
        PythonProgram program = Compile(
                $$"""
                import os
                {{Attempt}}
                def fill():
                    with open("big", "wb") as file:
                        while True:
                            file.write(bytes(10_000))
                def f(): return attempt(fill), os.path.getsize("big")
                def many():
                    for number in range(10**7):
                        os.mkdir(str(number))
                """
            )
            .Start(new Limits { Memory = 4 << 20 });

        (string outcome, long size) = program.Call<(string, long)>("f");
        Assert.Equal("OSError 28", outcome);
        Assert.InRange(size, 5 << 19, 4 << 20);
        Assert.True(program.DeleteFile("big"));
        program.WriteFile("again", new byte[1 << 20]);
        Assert.Equal(nameof(Limits.Memory), Assert.Throws<LimitException>(() => program.Call("many")).Limit);
        Assert.Equal("/app/again", Assert.Single(program.ListFiles()).Path);
    }

    [Fact]
    public void A_zip_bomb_fills_the_file_system_and_can_be_read_in_part()
    {
        var bytes = new MemoryStream();
        using (var archive = new ZipArchive(bytes, ZipArchiveMode.Create, leaveOpen: true))
        using (Stream member = archive.CreateEntry("zeros").Open())
            member.Write(new byte[32 << 20]);
        PythonProgram program = Compile(
                $$"""
                from zipfile import ZipFile
                {{Attempt}}
                def start(): return ZipFile("bomb.zip").open("zeros").read(3).hex()
                def read(): return ZipFile("bomb.zip").read("zeros")
                def extract(): return attempt(ZipFile("bomb.zip").extractall)
                """
            )
            .Start(new Limits { Memory = 4 << 20 });
        program.WriteFile("bomb.zip", bytes.ToArray());

        Assert.Equal("000000", program.Call<string>("start"));
        Assert.Equal(nameof(Limits.Memory), Assert.Throws<LimitException>(() => program.Call("read")).Limit);
        Assert.Equal("OSError 28", program.Call<string>("extract"));
    }

    [Fact]
    public void The_host_puts_gets_lists_and_deletes_files()
    {
        PythonProgram program = Compile("def f(): open('/tmp/out', 'w').write(open('in/a.txt').read() * 2)", "1")
            .Start();

        program.WriteFile("in/a.txt", "ab"u8);
        program.Call("f");

        Assert.Equal("abab"u8.ToArray(), program.ReadFile("/tmp/out"));
        Assert.Equal("1"u8.ToArray(), program.ReadFile("rates/a.csv"));
        Assert.Null(program.ReadFile("in"));
        Assert.Equal(
            [("/app/in/a.txt", 2L), ("/tmp/out", 4L)],
            program.ListFiles().Select(file => (file.Path, file.Size))
        );
        Assert.True(program.DeleteFile("/tmp/out"));
        Assert.False(program.DeleteFile("/tmp/out"));
        Assert.Equal(
            "PermissionError",
            Assert.Throws<UncaughtException>(() => program.WriteFile("rates/a.csv", [])).Type
        );
        Assert.Equal("IsADirectoryError", Assert.Throws<UncaughtException>(() => program.WriteFile("in", [])).Type);
    }

    [Fact]
    public void Files_and_open_files_survive_an_upgrade_which_adds_the_files_that_are_new()
    {
        const string Common = """
            import os
            open("seed", "w").write("initial")
            open("removed", "w")
            log = open("log", "a")
            def use():
                open("seed", "w").write("changed")
                os.remove("removed")
                open("later", "w").write("one ")
                log.write("first ")

            """;
        var program = new UpgradedProgram(Common);
        program.Call("use");

        program.Upgrade(
            Common
                + """
                os.makedirs("out/new")
                later = open("later", "a")
                def look():
                    log.write("second")
                    later.write("two")
                    return sorted(os.listdir()), [open(name).read() for name in ("seed", "log", "later")]
                """
        );

        Assert.Equal("(['later', 'log', 'out', 'seed'], ['changed', 'first second', 'one two'])", program.Call("look"));
    }

    [Fact]
    public void An_open_data_file_continues_after_an_upgrade_unless_it_has_changed()
    {
        const string Source =
            $"{Attempt}file = open('rates/a.csv', 'rb')\ndef f(): return attempt(lambda: file.read(1))";
        PythonProgram program = Compile(Source, "123").Start();
        program.Call("f");

        program.Upgrade(Compile(Source + "\nadded = 1", "123"));
        Assert.Equal("b'2'", program.Call<string>("f"));
        program.Upgrade(Compile(Source, "456"));
        Assert.Equal("OSError 116", program.Call<string>("f"));
    }

    [Fact]
    public void A_mounted_file_is_not_part_of_the_state()
    {
        var machine = new PythonMachine(Compile("file = open('rates/a.csv', 'rb')", new string('x', 1 << 20)).Verified);
        Interpreter.Instance.Run(machine, 1_000_000, []);

        Assert.Equal(Stop.Halted, machine.State.Stop);
        Assert.InRange(Snapshot.Take(machine).Length, 0, 20_000);
    }

    [Fact]
    public void The_variable_view_shows_written_files()
    {
        var program = new UpgradedProgram("open('a.txt', 'w').write('x' * 1999 + 'éy')");
        var tree = new VariableTree(program.Machine.Values, 0);

        Assert.Equal("(files)", Assert.Single(tree.List("", 0, 10)!.Value.Nodes).Name);
        VariableNode file = Assert.Single(tree.List("__files__['app']", 0, 10)!.Value.Nodes);
        Assert.Equal(("file", "2,002 bytes", 2), (file.Type, file.Preview, file.Count));
        Assert.Equal("y", tree.List(file.Path, 1, 10)!.Value.Nodes[0].Preview);
    }

    [Fact]
    public void Zone_files_have_the_transitions_of_zoneinfo()
    {
        PythonProgram program = Compile(
                """
                import struct, zoneinfo
                from datetime import datetime
                def check(name):
                    data = open(f"/usr/share/zoneinfo/{name}", "rb").read()
                    count, kinds = struct.unpack_from(">2l", data, 32)
                    for time, kind in zip(struct.unpack_from(f">{count}l", data, 44), data[44 + 4 * count:]):
                        offset, _, start = struct.unpack_from(">l?B", data, 44 + 5 * count + 6 * kind)
                        moment = datetime.fromtimestamp(time, zoneinfo.ZoneInfo(name))
                        assert moment.utcoffset().total_seconds() == offset
                        assert data[44 + 5 * count + 6 * kinds + start:].startswith(f"{moment.tzname()}\0".encode())
                    return count
                def row(): return next(line for line in open("/usr/share/zoneinfo/zone.tab") if "Paris" in line)
                """
            )
            .Start();

        Assert.InRange(program.Call<int>("check", "Europe/Berlin"), 140, 150);
        Assert.Equal(0, program.Call<int>("check", "UTC"));
        Assert.Equal("FR\t+485200+0022000\tEurope/Paris\n", program.Call<string>("row"));
    }

    private static PythonScript Compile(string source, string? rates = null)
    {
        FileBundle[] bundles = rates is null
            ? []
            : [FileBundle.Create([new("rates/a.csv", Encoding.UTF8.GetBytes(rates))])];
        return PythonScript.Compile(source, files: new ProgramFiles(bundles));
    }
}
