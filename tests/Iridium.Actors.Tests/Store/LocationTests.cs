using Iridium.Actors.Engine.Store.Sql;
using Npgsql;

namespace Iridium.Actors.Tests.Store;

public sealed class LocationTests
{
    [Theory]
    [InlineData("Host=db;Username=app;Password=s3cret;Database=shop", "db:5432/shop", "s3cret")]
    [InlineData("Server=db;Port=6432;User Id=app;Pwd=s3cret;DB=shop", "db:6432/shop", "s3cret")]
    [InlineData(" password = 's3://c;ret' ; uid=app; SERVER=db", "db:5432/app", "s3://c;ret")]
    [InlineData(
        "postgres://app:s3%40c%2Fret@db:6432/shop?sslmode=verify-full&connect_timeout=5&application_name=x",
        "db:6432/shop",
        "s3@c/ret"
    )]
    [InlineData("postgresql://app:s3@cret@a:1,b:2/shop", "a:1,b:2/shop", "s3@cret")]
    [InlineData("postgresql:///shop?host=db&user=app&password=s3cret", "db:5432/shop", "s3cret")]
    public void PostgreSql_is_recognized_in_every_spelling(string text, string description, string password)
    {
        var location = StoreLocation.Parse(text);
        var settings = new NpgsqlConnectionStringBuilder(location.Target);
        Assert.Equal(
            ($"postgresql://{description}", "app", password),
            (location.ToString(), settings.Username, settings.Password)
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("Sever=db;Password=s3cret")]
    [InlineData("Host=db;Password=a;s3cret=b")]
    [InlineData("Host=db;Port=s3cret")]
    [InlineData("Password=s3cret")]
    [InlineData("host=db user=app password=s3cret")]
    [InlineData("Host=db;Database=shop Password=s3cret")]
    [InlineData("Data Source=shop.db")]
    [InlineData("$(DATABASE_URL)")]
    [InlineData("${DATABASE_URL}")]
    [InlineData("mysql://app:s3cret@db/shop")]
    [InlineData("postgres:/app:s3cret@db/shop")]
    [InlineData("postgres://app:12/s3cret@db/shop")]
    [InlineData("postgres://app:s3cret@db/shop?colour=red")]
    public void An_invalid_location_is_rejected_without_its_password(string text)
    {
        var error = Assert.Throws<StoreUnavailableException>(() => StoreLocation.Parse(text));
        Assert.DoesNotContain("s3cret", error.ToString());
    }

    [Theory]
    [InlineData("shop.db")]
    [InlineData("data/env=prod/shop.db")]
    [InlineData("./$shop.db")]
    public void Anything_else_is_a_file(string path) =>
        Assert.Equal(Path.GetFullPath(path), StoreLocation.Parse(path).Target);
}
