using System.Collections.Immutable;

namespace Iridium.Actors.Protocol;

/// <summary>
/// A read of the store that is needed to admit a call. A node that cannot reach the store sends it to one that can.
/// </summary>
internal interface IStoreRead : INodeRequest;

/// <summary>The reply is <see cref="TenantFound"/>.</summary>
internal sealed record FindTenant : IStoreRead;

/// <param name="Tenant">Null if the store does not know it.</param>
internal sealed record TenantFound(TenantDescription? Tenant) : IResponse;

/// <summary>The reply is <see cref="DeploymentFound"/>.</summary>
/// <param name="Version">Null for the latest.</param>
internal sealed record FindDeployment(string Name, int? Version, bool IncludesImage) : IStoreRead;

/// <param name="Deployment">Null if there is no such version.</param>
/// <param name="Image">Empty unless it was asked for.</param>
internal sealed record DeploymentFound(Deployment? Deployment, byte[] Image) : IResponse;

/// <summary>The reply is <see cref="TokenFound"/>.</summary>
internal sealed record FindToken(string Id) : IStoreRead;

/// <param name="Token">Null if there is no such token.</param>
internal sealed record TokenFound(AccessToken? Token, byte[] SecretHash) : IResponse;

/// <summary>The reply is <see cref="TokensListed"/>.</summary>
internal sealed record ListTokens(string? After, int Limit) : IStoreRead;

internal sealed record TokensListed(ImmutableArray<AccessToken> Tokens) : IResponse;
