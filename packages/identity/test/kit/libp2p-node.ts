/** Real libp2p nodes on loopback, each with a membership in memory. */
import { privateKeyFromRaw } from '@libp2p/crypto/keys'
import type { Libp2p, PeerId } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { tls } from '@libp2p/tls'
import { yamux } from '@libp2p/yamux'
import type { Clock } from '@mycelium/interface'
import { createLibp2p } from 'libp2p'
import type { AuditEntry } from '../../src/core/audit-entry.ts'
import type { TrustSource } from '../../src/core/model.ts'
import { createMembership } from '../../src/membership.ts'
import type { MembershipService } from '../../src/membership-service.ts'
import type { Membership, MembershipInit } from '../../src/membership-types.ts'
import { createMemoryStore } from '../../src/testing/memory-store.ts'
import type { IdentityStore } from '../../src/store.ts'

export interface TestNode extends AsyncDisposable {
  readonly membership: Membership
  readonly libp2p: Libp2p<{ membership: MembershipService }>
  /** The entries that the audit log would hold. */
  readonly audit: readonly AuditEntry[]
  /** Stops the node without notifying its peers, whose connections just break. */
  destroy(): Promise<void>
}

export interface TestNodeInit extends MembershipInit {
  readonly store?: IdentityStore
  readonly clock?: Clock
  readonly trust?: TrustSource
}

export async function startNode(init: TestNodeInit = {}): Promise<TestNode> {
  const audit: AuditEntry[] = []
  const { store = createMemoryStore(), clock, trust, ...rest } = init
  const membership = await createMembership(
    {
      store,
      audit: { append: (entry) => void audit.push(entry) },
      ...(clock !== undefined && { clock }),
      ...(trust !== undefined && { trust }),
    },
    rest,
  )
  const libp2p = await createLibp2p({
    privateKey: privateKeyFromRaw(membership.nodePrivateKey()),
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [membership.secure(tls())],
    streamMuxers: [yamux()],
    services: { membership: membership.service },
    // Raise the limits, because all test connections come from one address.
    connectionManager: {
      inboundConnectionThreshold: 1000,
      maxIncomingPendingConnections: 1000,
      inboundUpgradeTimeout: 60_000,
    },
    connectionMonitor: { enabled: false },
  })
  const destroy = async (): Promise<void> => {
    await libp2p.stop()
    await membership[Symbol.asyncDispose]()
  }
  return { membership, libp2p, audit, destroy, [Symbol.asyncDispose]: destroy }
}

/** Dials the first address that `to` listens on. */
export async function dial(from: TestNode, to: TestNode): Promise<void> {
  const [address] = to.libp2p.getMultiaddrs()
  if (address === undefined) throw new Error('the node does not listen')
  await from.libp2p.dial(address)
}

/** The events after which {@link until} checks its condition. */
const MEMBERSHIP_EVENTS = [
  'member:admitted',
  'member:proven',
  'member:refused',
  'member:revoked',
  'certificate:renewed',
  'fact',
] as const
const LIBP2P_EVENTS = ['connection:open', 'connection:close'] as const
/** The polling interval, for changes that emit no event, such as a started dial or a new key. */
const LOOK_INTERVAL_MS = 50
const UNTIL_TIMEOUT_MS = 15_000

/** Resolves when `check` returns true. It is called after each event, and periodically. */
export async function until(
  nodes: readonly TestNode[],
  check: () => boolean,
  what = 'it',
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const end = new AbortController()
  const { signal } = end
  // Check only after the other listeners have handled the event.
  const look = (): void => {
    setImmediate(() => {
      if (check()) resolve()
    })
  }
  for (const { membership, libp2p } of nodes) {
    for (const type of MEMBERSHIP_EVENTS) membership.addEventListener(type, look, { signal })
    for (const type of LIBP2P_EVENTS) libp2p.addEventListener(type, look, { signal })
  }
  const deadline = setTimeout(() => reject(new Error(`${what} did not happen`)), UNTIL_TIMEOUT_MS)
  const poll = setInterval(look, LOOK_INTERVAL_MS)
  look()
  try {
    await promise
  } finally {
    end.abort()
    clearTimeout(deadline)
    clearInterval(poll)
  }
}

export function isConnected(from: TestNode, to: TestNode): boolean {
  return from.libp2p
    .getConnections(to.libp2p.peerId as PeerId)
    .some(({ status }) => status === 'open')
}
