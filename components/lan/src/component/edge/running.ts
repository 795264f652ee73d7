import {
  ConflictError,
  requireFullNode,
  type RunningComponent,
  type StateService,
  UsageError,
} from '@mycelium/component'
import { EDGE_PORTS } from '@mycelium/gateway'
import { createSigner, nodeIdOf } from '@mycelium/identity'
import type { AbortOptions } from '@mycelium/interface'
import { isUnicast, parseIpv4 } from '@mycelium/interface/ipv4'
import { isPublicAddress } from '../../core/links.ts'
import { routesOf } from '../../core/routes.ts'
import { StoredPlan } from '../lan/store.ts'
import { type EDGE_COMMANDS, EDGE_KEY, type EdgeView } from './commands.ts'
import { edgeReport, REMOVED_NODE } from './describe.ts'
import { FINDINGS } from './findings.ts'
import { encodeEdgeToken } from './identity.ts'
import { Reconciler, type ReconcilerDeps } from './reconciler.ts'
import { EDGE_ACCESS } from './secret.ts'
import { createStore, type EdgeRecord, type EdgeStore } from './store.ts'

const SEED_BYTES = 32
/** The finding names this many unknown nodes, and counts the rest. */
const NAMED_MAX = 3

type Context = ReconcilerDeps & StateService

/** Creates the component with which a node uses the edge. */
export function createEdge(context: Context): RunningComponent<typeof EDGE_COMMANDS> {
  const store = createStore(context)
  const reconciler = new Reconciler(context, store)
  return {
    start: () => reconciler.start(),
    isBusy: () => reconciler.record !== undefined,
    handlers: {
      'edge.add': ({ address }, options) => addEdge(context, store, address, options),
      'edge.remove': async (_, options) => {
        requireFullNode(context, 'remove the edge')
        const remove = (now: EdgeRecord | undefined) => ({ value: undefined, isUnchanged: !now })
        await context.askState(() => store.update(EDGE_KEY, remove, options))
        return {}
      },
      'edge.show': async (_, options) => {
        // Without the edge there may be no majority, and this command must say why.
        const record =
          reconciler.record ?? (await context.askState(() => store.read(EDGE_KEY, options)))?.value
        if (record === undefined) return {}
        const relayed = context.fabric.peers
          .filter(({ isRelayed, address }) => isRelayed && address.includes(record.node))
          .map(({ peer }) => context.members().find(({ node }) => node === peer)?.name ?? peer)
        return {
          edge: { ...viewOf(context, record, reconciler), ...(relayed.length > 0 && { relayed }) },
        }
      },
    },
    survey: async (options) => {
      const { record } = reconciler
      if (record === undefined) return []
      const { plan } = await new StoredPlan(context).read(options)
      const names = routesOf(plan).some(({ isPublic }) => isPublic)
      return [
        edgeReport(viewOf(context, record, reconciler), {
          names,
          relay: context.listen.length > 0,
        }),
      ]
    },
    findings: () => {
      const { record, uplink } = reconciler
      const unknown = uplink?.roster.unknown ?? []
      if (record === undefined || unknown.length === 0) return []
      const more = unknown.length > NAMED_MAX ? ` and ${unknown.length - NAMED_MAX} more` : ''
      const nodes = unknown.slice(0, NAMED_MAX).join(', ') + more
      return [FINDINGS['edge-unknown-nodes']({ nodes, address: record.address })]
    },
    [Symbol.asyncDispose]: () => reconciler[Symbol.asyncDispose](),
  }
}

function viewOf(
  context: Context,
  { address }: EdgeRecord,
  { uplink, probe }: Reconciler,
): EdgeView {
  const { status, failure = 'it has just been added' } = uplink ?? {}
  if (status === undefined) {
    const why = context.isSelfRevoked?.() ? REMOVED_NODE : failure
    return { address, failure: why, forwards: [], isRelaying: false }
  }
  const forwards = (['names', 'vpn'] as const).filter((what) =>
    status.served.includes(EDGE_PORTS[what === 'names' ? 'https' : what]),
  )
  const isBlocked = probe.isClosed && forwards.includes('names')
  return { address, forwards, isRelaying: status.isRelaying, ...(isBlocked && { isBlocked }) }
}

/** Makes the edge's key. The network keeps only the public part. */
async function addEdge(
  context: Context,
  store: EdgeStore,
  address: string,
  options: AbortOptions,
): Promise<{ token: string }> {
  requireFullNode(context, 'add an edge')
  if (
    !isPublicAddress(address) ||
    !isUnicast(parseIpv4(address) ?? 0) ||
    address.startsWith('127.')
  )
    throw new UsageError(`the address of an edge must be public, got ${address}`)
  const seed = Buffer.from(context.random.bytes(SEED_BYTES))
  const node = nodeIdOf(createSigner(seed).publicKey)
  const fullNodes = context.membership.status().network?.authorities ?? []
  const value = EDGE_ACCESS.share(context, { version: 1, node, address }, fullNodes)
  const add = (now: EdgeRecord | undefined) => {
    if (now === undefined) return { value }
    throw new ConflictError(`the network has the edge ${now.address}`, {
      remedy: 'mycelium edge remove',
    })
  }
  await context.askState(() => store.update(EDGE_KEY, add, options))
  const roster = { fullNodes, members: [], revoked: [] }
  return { token: encodeEdgeToken({ version: 1, seed: seed.toString('hex'), address, roster }) }
}
