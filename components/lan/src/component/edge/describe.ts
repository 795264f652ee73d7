import type { ServiceReport } from '@mycelium/component/core'
import { advise, type Advised, toDo } from '@mycelium/interface/errors'
import type { EdgeView } from './commands.ts'

const NOUNS = { names: 'HTTPS names', vpn: 'the VPN' } as const

/** The failure of a node that the edge's roster lacks. */
export const UNKNOWN_NODE = 'it does not know this node'
/** The failure of an edge whose key is not the one that this node knows. */
export const OTHER_KEY = 'it has another key than this node expects'
/** The failure of a node that knows of its own revocation. */
export const REMOVED_NODE = 'this node has been removed from the network'

const REMEDIES = new Map([
  [UNKNOWN_NODE, 'check that this node is a member, and reaches a full node: mycelium status'],
  [
    OTHER_KEY,
    'run mycelium status. If this node is a member and reaches a majority, give ' +
      'the edge the token of the last edge add, and restart it',
  ],
  [REMOVED_NODE, 'stop its daemon, and ask a member'],
])

/** Says what works. The text may end with a remedy. */
export function edgeStatus({ failure, forwards, isBlocked, isRelaying }: EdgeView): Advised {
  if (failure !== undefined) {
    const remedy =
      REMEDIES.get(failure) ?? 'start it with mycelium up, and open its TCP ports 7752 and 7755'
    return advise(`this node cannot connect to it: ${failure}`, remedy)
  }
  if (isBlocked) {
    const remedy =
      "admit TCP ports 80 and 443 and UDP port 51820 in its provider's firewall. If its public " +
      'address leads to a second address of the machine, repeat edge enable with --local-address'
    return advise('its public port 443 does not answer this node', remedy)
  }
  const forwarded = forwards.map((what) => NOUNS[what]).join(' and ') || 'nothing'
  const relays = isRelaying ? 'relays' : 'does not relay'
  return { message: `it forwards ${forwarded}, and ${relays} for this node` }
}

/** Describes what stops working without the edge. */
export function edgeLosses({ forwards, relayed = [] }: EdgeView): string[] {
  const forwarded = forwards.map((what) => NOUNS[what]).join(' and ')
  const separation =
    `this node reaches ${relayed.join(', ')} only through the edge. Without another relay, ` +
    'the machines on one side lose the majority, and can neither change anything nor fail over'
  return [
    ...(forwarded ? [`the Internet can no longer reach ${forwarded} through the edge`] : []),
    ...(relayed.length > 0 ? [separation] : []),
  ]
}

/** Returns the edge's part in the verdict. */
export function edgeReport(
  view: EdgeView,
  wanted: { readonly names: boolean; readonly relay: boolean },
): ServiceReport {
  const report = {
    kind: 'edge',
    name: view.address,
    mayFail: false,
    details: 'mycelium edge',
  } as const
  if (view.failure !== undefined) return { ...report, state: 'down', ...edgeStatus(view) }
  if (wanted.names && !view.forwards.includes('names')) {
    const remedy = 'the shared address must be a virtual IP; see mycelium lan'
    const message = toDo('no gateway serves the public names to it', remedy)
    return { ...report, state: 'degraded', message, remedy, dependsOn: ['unreachable'] }
  }
  if (wanted.names && view.isBlocked)
    return { ...report, state: 'degraded', ...edgeStatus(view), dependsOn: ['unreachable'] }
  const remedies = { risk: 'open its TCP port 7752' }
  const risk = toDo('it does not relay for this node', remedies.risk)
  const isAtRisk = wanted.relay && !view.isRelaying
  return { ...report, state: 'running', ...edgeStatus(view), ...(isAtRisk && { risk, remedies }) }
}
