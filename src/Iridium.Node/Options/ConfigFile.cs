using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Options;

/// <summary>A configuration file that was parsed and validated against the reference configurations.</summary>
public sealed class ConfigFile
{
    /// <summary>Stops a cycle of includes.</summary>
    private const int MaxIncludeDepth = 16;

    /// <summary>Keeps a wrong path, such as a log or a device, from being read into memory in full.</summary>
    private const int MaxFileBytes = 1 << 20;

    private readonly string _name;
    private readonly Config? _config;

    private ConfigFile(string name, Config? config) => (_name, _config) = (name, config);

    /// <summary>Stands for no file. </summary>
    public static ConfigFile None { get; } = new("", null);

    /// <remarks>Even an empty configuration starts Akka.NET's parser, which most commands never need.</remarks>
    public Config Config => _config ?? Config.Empty;

    /// <param name="name">The path as the user specified it.</param>
    /// <param name="variable">Reads the environment variable for a <c>${NAME}</c> substitution.</param>
    /// <exception cref="UserErrorException">
    /// The file cannot be read, is not valid HOCON, or has an unknown key or invalid value.
    /// </exception>
    public static ConfigFile Open(string name, Func<string, string?> variable)
    {
        HoconValue.Object file = Read(name, name, depth: 0);
        HoconValue.Object resolved = new HoconResolver(file, variable).Resolve();
        ImmutableArray<UserError> errors =
        [
            .. new KeyCheck(ReferenceConfig.Everything.Root.GetObject()).Check(file, resolved),
            .. InvalidSeeds(resolved),
        ];
        if (errors.Length > 0)
            throw new UserErrorException(errors);
        Config config = ConfigurationFactory.ParseString(resolved.ToJson().ToJsonString());
        CheckRanges(name, config);
        return new ConfigFile(name, config);
    }

    /// <returns>Null if the file does not set the key.</returns>
    public (string Text, string Where)? Find(string key) =>
        _config?.HasPath(key) == true && _config.GetString(key) is { } text ? (text, $"{_name}: {key}") : null;

    /// <summary>Validates at startup the values that the node would otherwise read only later.</summary>
    private static void CheckRanges(string name, Config config)
    {
        try
        {
            ShellOptions.From(config);
        }
        catch (ConfigurationException error)
        {
            throw new UserErrorException(error.Message, name, "hocon/iridium.conf documents every key");
        }
    }

    /// <summary>
    /// Akka.NET fails on a malformed seed node, and retries forever on one that names another actor system.
    /// </summary>
    private static IEnumerable<UserError> InvalidSeeds(HoconValue.Object file) =>
        from seed in (file.Find("akka.cluster.seed-nodes") as HoconValue.List)?.Items ?? []
        let text = (seed as HoconValue.Text)?.Characters ?? ""
        where
            !Address.TryParse(text, out Address? address)
            || address is not { Host.Length: > 0, Port: > 0, System: NodeHocon.SystemName }
        select new UserError(
            $"akka.cluster.seed-nodes: {ValueKind.Shown(seed)} is not the address of a node",
            $"{seed.Position}",
            $"write it as \"akka.tcp://{NodeHocon.SystemName}@127.0.0.1:2254\""
        );

    private static HoconValue.Object Read(string path, string where, int depth)
    {
        if (depth > MaxIncludeDepth)
            throw new UserErrorException("the includes form a cycle", where, "remove one of the includes");
        return HoconReader.Read(ReadText(path, where), path, (included, position) =>
            Read(Path.Combine(Path.GetDirectoryName(path) ?? "", included), $"{position}", depth + 1)
        );
    }

    private static string ReadText(string path, string where)
    {
        try
        {
            using FileStream file = new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            byte[] bytes = new byte[MaxFileBytes + 1];
            int length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            if (length > MaxFileBytes)
                throw new UserErrorException(
                    $"{path} is longer than {MaxFileBytes} bytes",
                    where,
                    "specify a configuration file"
                );
            return SourceEncoding.TryDecode(bytes.AsSpan(0, length), path, out string? text, out _)
                ? text
                : throw new UserErrorException(
                    $"the configuration file {path} is not UTF-8 text",
                    where,
                    "save the file as UTF-8"
                );
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException or ArgumentException)
        {
            string what =
                failed is FileNotFoundException or DirectoryNotFoundException ? $"there is no configuration file {path}"
                : Directory.Exists(path) ? $"{path} is a folder, not a configuration file"
                : $"the configuration file {path} cannot be read: {failed.Message}";
            throw new UserErrorException(what, where, "specify an existing file; hocon/ has two examples");
        }
    }
}
