/** The commands of the node itself: membership, audit, log, configuration. */
import {
  type CommandTracer,
  type Component,
  ConflictError,
  type InputOf,
  type NodeCommands,
  type NodeNames,
  type NodeStatus,
  NotReadyError,
  type ResultOf,
  UsageError,
} from '@mycelium/component'
import type { KnownSecret } from '@mycelium/component/core'
import type { EventFeed, NodeCommand } from '@mycelium/component/host'
import {
  type CreateCodeInit,
  MemberAlreadyError,
  packIdentity,
  readAudit,
  type TokenInfo,
} from '@mycelium/identity'
import { diskRefusalOf } from '@mycelium/disk'
import { createSystemRandom, IdentityWriteError, NotMemberError } from '@mycelium/identity'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { verifyAuditFolder } from './audit-folder.ts'
import type { Composition } from './composition.ts'
import { type EffectiveConfig, valuesOf } from './config.ts'
import type { LeveledLogger } from './logger.ts'
import { removeLedger } from './network-settings.ts'
import { keepFormerKey, type NodeParts, offlineContextOf } from './node-parts.ts'

/**
 * The environment in which commands run: a daemon, or a process that opened the node for one
 * command.
 */
export interface Executor {
  readonly parts: NodeParts
  readonly logger: LeveledLogger
  /** Returns the node's status. Only a daemon has this method. */
  status?(): NodeStatus
  /** Returns the configuration in use. Only a daemon has this method. */
  effective?(): EffectiveConfig
  /** Returns the components, with those from the network. Only a daemon has this method. */
  composition?(): Composition
  /** Returns the names of the nodes. Only a daemon has this method. */
  names?(): NodeNames
  /** Only a daemon has a history. */
  readonly history?: EventFeed
  readonly tracer?: CommandTracer | undefined
  /** Lets components refresh their status. */
  refresh?(): Promise<void>
  /** Checks whether the connected members still answer. */
  checkMembers?(): Promise<void>
  /** Executes a component's command. */
  call(owner: Component, command: NodeCommand, options: AbortOptions): Promise<unknown>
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

type NodeHandlers = {
  readonly [Name in keyof NodeCommands]: (
    executor: Executor,
    input: InputOf<NodeCommands[Name]>,
  ) => Promise<ResultOf<NodeCommands[Name]>>
}

export const NODE_HANDLERS: NodeHandlers = {
  init: async (executor, { name, nodeType, authorityThreshold }) => {
    const { membership } = executor.parts
    await membership.createNetwork({ name, nodeType, authorityThreshold })
    try {
      for (const component of executor.parts.effective.composition.components) {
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
  status: async (executor) => {
    await Promise.all([executor.refresh?.(), executor.checkMembers?.()])
    return statusOf(executor)
  },
  nodes: async (executor) => {
    await executor.checkMembers?.()
    return { members: statusOf(executor).members }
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
    await removeLedger(executor.parts.paths)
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
  'identity.backup': async ({ parts }, { passphrase }) => {
    if (!parts.membership.status().network) throw new NotMemberError()
    const random = createSystemRandom()
    const packed = await packIdentity({ store: parts.store, random }, { passphrase })
    return { backup: Buffer.from(packed).toString('base64') }
  },
  'identity.restore': () => {
    // A restore needs exclusive access to the identity; see `offline.ts`.
    return Promise.reject(new NotReadyError('stop the node before restoring a backup'))
  },
  'audit.show': async ({ parts }, { last }) => {
    await flushIfPossible(parts)
    const entries: ResultOf<NodeCommands['audit.show']>['entries'] = []
    for await (const { isSigned: _, ...entry } of readAudit(parts.auditFolder)) {
      entries.push({ ...entry, detail: entry.detail && { ...entry.detail } })
      if (entries.length > last) entries.shift()
    }
    return { entries }
  },
  'audit.verify': async ({ parts }) => {
    await flushIfPossible(parts)
    return await verifyAuditFolder(parts.auditFolder, parts.membership.publicKey)
  },
  'log.level': async ({ logger }, { level }) => {
    if (level !== undefined) logger.level = level
    return { level: logger.level }
  },
  'log.show': async ({ logger }, { last }) => ({ lines: logger.recent.slice(-last) }),
  'config.show': async (executor) => ({
    values: valuesOf(executor.effective?.() ?? executor.parts.effective),
  }),
}

function refuseIfRevoked(executor: Executor): void {
  if (executor.isRevoked?.() !== true) return
  throw new NotReadyError('the membership of this node was revoked, so it cannot admit nodes')
}

/** Throws if the network may lose data when this node gives up its identity. */
async function refuseLoss(executor: Executor): Promise<void> {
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

function statusOf(executor: Executor): NodeStatus {
  if (!executor.status) throw new NotReadyError('no daemon is running', { fix: 'mycelium up' })
  return executor.status()
}

function tokenOf({ id: tokenId, expiresAt, nodeType, roles, state }: TokenInfo) {
  return { tokenId, expiresAt, nodeType, roles: [...roles], state }
}

function identityOf({ parts }: Executor): ResultOf<NodeCommands['identity.show']> {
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
