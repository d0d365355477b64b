using Iridium.Fuzz;
using SharpFuzz;

// scripts/dev/fuzz runs this program. The targets are the two decoders with which a node reads what a worker sends.
IFuzzTarget? target = args.FirstOrDefault() switch
{
    "frames" => new FrameTarget(),
    "data" => new DataTarget(),
    _ => null,
};
switch (args)
{
    case [_, "--seeds", var folder] when target is not null:
        Directory.CreateDirectory(folder);
        foreach ((int index, byte[] seed) in target.CreateSeeds().Index())
            File.WriteAllBytes(Path.Combine(folder, $"{index}"), seed);
        return 0;
    case [_, var file] when target is not null:
        target.Decode(File.ReadAllBytes(file));
        return 0;
    case [_] when target is not null:
        Fuzzer.OutOfProcess.Run(input =>
        {
            using var bytes = new MemoryStream();
            input.CopyTo(bytes);
            target.Decode(bytes.ToArray());
        });
        return 0;
    default:
        Console.Error.WriteLine("Usage: Iridium.Fuzz frames|data [--seeds FOLDER | INPUT]. See scripts/dev/fuzz.");
        return 2;
}
