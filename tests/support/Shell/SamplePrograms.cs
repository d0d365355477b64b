namespace Iridium.Tests;

/// <summary>Programs for the tests, as assembly text.</summary>
internal static class SamplePrograms
{
    public const string Hello = ".data\ntext: .asciiz 'Hello from Iridium'\n.code\nprts @text\nhlt\n";
    public const string Forever = ".data\n.code\nload $1 #1\nagain: inc $0\neq $1 $1\ndjmpe @again\n";
    public const string Crash = ".data\n.code\nload $0 #7\ndiv $0 $1 $2\nhlt\n";
}
