/** Executes the commands of membership, identity and audit. */
import {
  type Component,
  ConflictError,
  type InputOf,
  type NodeCommands,
  NotReadyError,
  type ResultOf,
  UsageError,
} from '@mycelium/component'
import type { KnownSecret } from '@mycelium/component/core'
import { diskRefusalOf } from '@mycelium/disk'
import {
  type CreateCodeInit,
  IdentityWriteError,
  MemberAlreadyError,
  NotMemberError,
  type TokenInfo,
} from '@mycelium/identity'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { keepFormerKey, type NodeParts, offlineContextOf } from './node-parts.ts'

/** What these commands need of a daemon, or of a process that opened the node for one command. */
export interface MembershipExecutor {
  readonly parts: NodeParts
  /** Returns the node's components. */
  composition(): { readonly components: readonly Component[] }
  /** Removes what the node keeps of the settings of the network that it has left. */
  forgetSettings(): Promise<void>
  /** Lists what the network may lose without this node, according to its components. */
  irreplaceable?(): Promise<readonly string[]>
  /** Lists what the network loses without the given member. Only a daemon has this method. */
  lostWith?(node: NodeId, options: AbortOptions): Promise<readonly string[]>
  /** Lists the secrets that a revoked member knows. Only a daemon has this method. */
  secretsKnownTo?(node: NodeId): Promise<KnownSecret[]>
  /** Joins a network with a token. It is absent where joining is not possible, as in a daemon. */
  join?(token: string): Promise<void>
  /** Readmits this member with a token. */
  rejoin?(token: string): Promise<void>
  /** True if other members report that this node was revoked. Only a daemon has this method. */
  isRevoked?(): boolean
  /** Creates a short join code. Only a daemon has this method. */
  createCode?(init: CreateCodeInit): Promise<ResultOf<NodeCommands['code.create']>>
  /** Returns the default multiaddrs for new tokens. */
  tokenAddresses(): readonly string[]
}

/** How long `revoke` and `leave` wait to learn what would be lost. It outlasts an election. */
const LOSSES_MS = 8_000

/** The commands that concern the daemon rather than its membership. */
type OfDaemon = 'status' | 'nodes' | `log.${string}` | `config.${string}`

type MembershipHandlers = {
  readonly [Name in Exclude<keyof NodeCommands, OfDaemon>]: (
    executor: MembershipExecutor,
    input: InputOf<NodeCommands[Name]>,
  ) => Promise<ResultOf<NodeCommands[Name]>>
}

export const MEMBERSHIP_HANDLERS: MembershipHandlers = {
  init: async (executor, { name, nodeType, authorityThreshold }) => {
    const { membership } = executor.parts
    await membership.createNetwork({ name, nodeType, authorityThreshold })
    try {
      for (const component of executor.composition().components) {
        const part = await component.loadOffline?.()
        await part?.found?.(offlineContextOf(executor.parts, component))
      }
    } catch (error) {
      // A partly created network could be neither completed nor created again.
      if (diskRefusalOf(error) !== undefined) await membership.leave()
      throw error
    }
    return identityOf(executor)
  },
  join: async (executor, { token }) => {
    if (!executor.join) throw new NotReadyError('a running node is a member already')
    await executor.join(token)
    return identityOf(executor)
  },
  rejoin: async (executor, { token }) => {
    if (!executor.rejoin || !executor.parts.membership.status().network) throw new NotMemberError()
    await executor.rejoin(token).catch((cause: unknown) => {
      if (!(cause instanceof MemberAlreadyError)) throw cause
      const why = 'this node is connected and needs no token: to change its type, use node type'
      throw new ConflictError(why, { cause })
    })
    return identityOf(executor)
  },
  'token.create': async (executor, { ttlSeconds, nodeType, roles, addresses: named }) => {
    const { membership } = executor.parts
    if (membership.status().network === undefined) throw new NotMemberError()
    refuseIfRevoked(executor)
    const addresses = named.length > 0 ? named : executor.tokenAddresses()
    if (addresses.length === 0) {
      throw new UsageError(
        'the token would have no address: start this node (mycelium up), or give --address',
      )
    }
    const ttlMs = ttlSeconds * 1_000
    const created = await membership.createToken({ ttlMs, nodeType, roles, addresses })
    const { text: token, id: tokenId, expiresAt } = created
    return { token, tokenId, expiresAt }
  },
  'code.create': async (executor, input) => {
    if (!executor.createCode)
      throw new NotReadyError('no daemon is running', { fix: 'mycelium up' })
    refuseIfRevoked(executor)
    return await executor.createCode(input)
  },
  'token.list': async ({ parts }) => ({ tokens: parts.membership.tokens().map(tokenOf) }),
  'token.revoke': async ({ parts }, { tokenId }) => {
    if (!(await parts.membership.revokeToken(tokenId))) {
      throw new UsageError(`there is no token ${tokenId} here`)
    }
    return {}
  },
  revoke: async (executor, { node, reason }) => {
    // The revocation does not wait for the answer: the node may be compromised.
    const losses = findLosses((options) => [executor.lostWith?.(node as NodeId, options)])
    await executor.parts.membership.revoke({ node: node as NodeId }, reason)
    const secrets = (await executor.secretsKnownTo?.(node as NodeId)) ?? []
    return { ...(await losses), ...(secrets.length > 0 && { secrets }) }
  },
  leave: async (executor, { force }) => {
    if (!force) await refuseLoss(executor)
    const self = executor.parts.membership.status().node as NodeId
    const losses = await findLosses((options) =>
      executor.isRevoked?.() === true
        ? []
        : [force ? executor.irreplaceable?.() : undefined, executor.lostWith?.(self, options)],
    )
    const isNotified = await executor.parts.membership.leave()
    await executor.forgetSettings()
    if (!isNotified) {
      const lost = losses.lost
        ? `. It may have been the only one with ${losses.lost.join(', ')}`
        : ''
      throw new NotReadyError(
        'this node left, but could not notify an authority: it stays listed as unreachable ' +
          `until its certificate expires${lost}`,
      )
    }
    return losses
  },
  'identity.show': async (executor) => identityOf(executor),
  'identity.rotate': async (executor, { what, force }) => {
    const { membership } = executor.parts
    if (what === 'node-key') {
      if (!force) await refuseLoss(executor)
      await keepFormerKey(executor.parts)
      const nextNode = await membership.rotateNodeKey()
      return { ...identityOf(executor), nextNode }
    }
    if (what === 'certificate') await membership.renew()
    else if (what === 'network-key') await membership.rotateNetworkKey('scheduled')
    else await membership.rotateIsolationKey()
    return identityOf(executor)
  },
  'identity.backup': async ({ parts }, input) =>
    await (await import('./back-up-identity.ts')).backUpIdentity(parts, input),
  'identity.restore': () => {
    // A restore needs exclusive access to the identity; see `restoreIdentity`.
    return Promise.reject(new NotReadyError('stop the node before restoring a backup'))
  },
  'audit.show': async ({ parts }, { last }) => {
    await flushIfPossible(parts)
    return await (await import('./read-audit.ts')).readLastEntries(parts.auditFolder, last)
  },
  'audit.verify': async ({ parts }) => {
    await flushIfPossible(parts)
    const { verifyAuditFolder } = await import('./read-audit.ts')
    return await verifyAuditFolder(parts.auditFolder, parts.membership.publicKey)
  },
}

function refuseIfRevoked(executor: MembershipExecutor): void {
  if (executor.isRevoked?.() !== true) return
  throw new NotReadyError('the membership of this node was revoked, so it cannot admit nodes')
}

/** Throws if the network may lose data when this node gives up its identity. */
async function refuseLoss(executor: MembershipExecutor): Promise<void> {
  if (executor.isRevoked?.() === true) return
  const [first, ...more] =
    (await executor.irreplaceable?.().catch((cause: unknown) => {
      throw new NotReadyError('cannot determine now whether data would be lost with this node', {
        cause,
        fix: 'check mycelium status, or accept the risk with --force',
      })
    })) ?? []
  if (first === undefined) return
  const what = more.length > 0 ? `${first} and ${more.length} more` : first
  throw new NotReadyError(`this node may be the only one with ${what}`, {
    fix: 'keep it running until another full node has that too, or accept the loss with --force',
  })
}

/** Collects the losses that components report within {@link LOSSES_MS}. It never rejects. */
async function findLosses(
  ask: (options: AbortOptions) => readonly (Promise<readonly string[]> | undefined)[],
): Promise<ResultOf<NodeCommands['revoke']>> {
  const over = new AbortController()
  const late = pause(LOSSES_MS, over.signal).then(() => undefined)
  const asked = ask({ signal: over.signal }).map((one) => Promise.resolve(one ?? []))
  const answers = await Promise.all(
    asked.map((one) => Promise.race([one.catch(() => undefined), late])),
  )
  over.abort()
  const lost = [...new Set(answers.flatMap((answer) => answer ?? []))]
  return {
    ...(lost.length > 0 && { lost }),
    ...(answers.includes(undefined) && { isLossUnknown: true }),
  }
}

/**
 * Flushes the audit log but ignores write errors, so that the log stays readable on a failing disk.
 * The status reports the error.
 */
async function flushIfPossible({ audit }: NodeParts): Promise<void> {
  await audit.flush().catch((error: unknown) => {
    if (!(error instanceof IdentityWriteError)) throw error
  })
}

function tokenOf({ id: tokenId, expiresAt, nodeType, roles, state }: TokenInfo) {
  return { tokenId, expiresAt, nodeType, roles: [...roles], state }
}

function identityOf({ parts }: MembershipExecutor): ResultOf<NodeCommands['identity.show']> {
  const { node, network } = parts.membership.status()
  if (network === undefined) return { node, isAuthority: false, keyRotations: 0 }
  const { nodeType, roles, notAfter } = network.certificate
  return {
    node,
    network: network.id,
    networkName: network.name,
    nodeType,
    roles: [...roles],
    certificateUntil: notAfter,
    isAuthority: network.isAuthority,
    keyRotations: network.rotations,
  }
}
