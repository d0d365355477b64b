using System.Collections.Concurrent;
using Npgsql;
using NpgsqlTypes;

namespace Iridium.Actors.Persistence.Sql;

/// <summary>Collects statements and sends them as one batch, including <c>BEGIN</c> and <c>COMMIT</c>.</summary>
internal sealed class PostgreSqlTransaction(NpgsqlConnection connection, CancellationToken cancellationToken)
    : SqlTransaction
{
    // "Irid" in ASCII: the first half of the key of every advisory lock.
    private const int LockSpace = 0x49726964;

    private static readonly ConcurrentDictionary<string, string> Translations = new();

    private readonly List<SqlStatement> _pending = [];

    /// <summary>Whether the server has replied to any statement.</summary>
    public bool HasReply { get; private set; }

    /// <summary>Whether the commit may have reached the server.</summary>
    public bool IsCommitting { get; private set; }

    public override void Lock(AdvisoryLock name) =>
        Add($"SELECT pg_advisory_xact_lock({LockSpace}, {(int)name})", _ => true);

    public ValueTask CommitAsync()
    {
        Add("COMMIT");
        IsCommitting = true;
        return FlushAsync();
    }

    public override async ValueTask FlushAsync()
    {
        if (_pending.Count == 0)
            return;
        using NpgsqlBatch batch = connection.CreateBatch();
        foreach (SqlStatement statement in _pending)
        {
            var command = new NpgsqlBatchCommand(Translations.GetOrAdd(statement.Sql, SqlDialect.PostgreSql.Translate));
            foreach (SqlValue argument in statement.Arguments)
                command.Parameters.Add(ToParameter(argument));
            batch.BatchCommands.Add(command);
        }
        NpgsqlDataReader reader = await batch.ExecuteReaderAsync(cancellationToken).ConfigureAwait(false);
        await using (reader.ConfigureAwait(false))
        {
            HasReply = true;
            var row = new Row(reader);
            foreach (SqlStatement statement in _pending)
            {
                if (!statement.ReturnsRows)
                    continue;
                while (await reader.ReadAsync(cancellationToken).ConfigureAwait(false))
                    statement.Read(row);
                await reader.NextResultAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        for (int i = 0; i < _pending.Count; i++)
            _pending[i].Changes = batch.BatchCommands[i].RecordsAffected;
        _pending.Clear();
    }

    protected override void Enqueue(SqlStatement statement) => _pending.Add(statement);

    private static NpgsqlParameter ToParameter(SqlValue value) =>
        value switch
        {
            { Type: SqlType.Integer, IsNull: true } => new NpgsqlParameter
            {
                NpgsqlDbType = NpgsqlDbType.Bigint,
                Value = DBNull.Value,
            },
            { Type: SqlType.Integer } => new NpgsqlParameter<long> { TypedValue = value.Integer },
            { Type: SqlType.Text } => new NpgsqlParameter
            {
                NpgsqlDbType = NpgsqlDbType.Text,
                Value = (object?)value.Text ?? DBNull.Value,
            },
            { Type: SqlType.Integers } => new NpgsqlParameter<long[]> { TypedValue = value.Integers },
            { IsNull: true } => new NpgsqlParameter { NpgsqlDbType = NpgsqlDbType.Bytea, Value = DBNull.Value },
            _ => new NpgsqlParameter<ReadOnlyMemory<byte>> { TypedValue = value.Bytes },
        };

    private sealed class Row(NpgsqlDataReader reader) : SqlRow
    {
        protected override bool IsNull(int column) => reader.IsDBNull(column);

        protected override long GetLong(int column) =>
            reader.GetFieldType(column) == typeof(int) ? reader.GetInt32(column) : reader.GetInt64(column);

        protected override string GetText(int column) => reader.GetString(column);

        protected override byte[] GetBytes(int column) => reader.GetFieldValue<byte[]>(column);
    }
}
