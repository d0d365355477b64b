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
    [InlineData("", "empty")]
    [InlineData("Sever=db;Password=s3cret", "'Sever' is unknown")]
    [InlineData("Host=db;Password=a;s3cret=b", "setting 3 ")]
    [InlineData("Host=db;Password=a;hidden=b", "setting 3 ")]
    [InlineData("Host=db;Password=s3cret;Databse=shop", "did you mean 'Database'")]
    [InlineData("Host=db;Password='a;s3cret';Port=1;Colour=red", "'Colour' is unknown")]
    [InlineData("Host=db;Password='s3cret", "value of 'Password'")]
    [InlineData("Host=db;hidden", "setting 2 ")]
    [InlineData("Host=db;Port=s3cret", "value of 'Port'")]
    [InlineData("Password=s3cret", "no host")]
    [InlineData("host=db user=app password=s3cret", "semicolons")]
    [InlineData("Host=db;Database=shop Password=s3cret", "semicolons")]
    [InlineData("Data Source=shop.db", "'Data Source' is unknown")]
    [InlineData("db", "host name")]
    [InlineData("hidden.example.com", "host name")]
    [InlineData("10.0.0.5:5432", "host name")]
    [InlineData("app:s3cret@db/shop", "host name")]
    [InlineData("$(DATABASE_URL)", "variable")]
    [InlineData("${DATABASE_URL}", "variable")]
    [InlineData("mysql://app:s3cret@db/shop", "scheme")]
    [InlineData("postgres:/app:s3cret@db/shop", "scheme")]
    [InlineData("postgres://app:12/s3cret@db/shop", "percent-encoded")]
    [InlineData("postgres://app:12?hidden=x@db/shop", "percent-encoded")]
    [InlineData("postgres://app:s3cret@db:port/shop", "its port")]
    [InlineData("postgres://app:s3cret@db/shop?colour=red", "'colour' is unknown")]
    [InlineData("postgres://app:s3cret@db/shop?sslmode=maybe", "value of 'sslmode'")]
    public void An_invalid_location_is_rejected_with_its_wrong_part_and_without_its_password(string text, string part)
    {
        var error = Assert.Throws<StoreUnavailableException>(() => StoreLocation.Parse(text));
        Assert.Contains(part, error.Message);
        Assert.DoesNotContain("hidden", error.Message);
        Assert.DoesNotContain("s3cret", error.ToString());
    }

    [Theory]
    [InlineData("shop.db")]
    [InlineData("shop.SQLite3")]
    [InlineData("./shop")]
    [InlineData("data/env=prod/shop.db")]
    [InlineData("./$shop.db")]
    public void Anything_else_is_a_file(string path) =>
        Assert.Equal(Path.GetFullPath(path), StoreLocation.Parse(path).Target);
}
