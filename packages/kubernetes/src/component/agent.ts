import { isReachable, ReconcileLoop } from '@mycelium/component'
import { createEndpoint } from '@mycelium/endpoints'
import type { NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { createKubernetesClient, type KubernetesClient } from '../client.ts'
import { API_PORT } from '../constants.ts'
import { planK3s } from '../core/k3s.ts'
import { API_URL, type Setup } from '../core/setup.ts'
import { planStock } from '../core/stock.ts'
import type { Ticket } from './peer-rpc.ts'
import { findPrograms, canLowerOomScore } from './host.ts'
import { API_CHANNELS, type NodeRole, type NodeRoleDeps, TOKEN_SECONDS } from './node-role.ts'

/** The interval at which the set of reachable servers is refreshed. */
const POLL_INTERVAL_MS = 500

/** The agent role: a machine that runs pods, and reaches any server's API through the links. */
export class Agent implements NodeRole {
  readonly #deps: NodeRoleDeps
  #token = ''

  constructor(deps: NodeRoleDeps) {
    this.#deps = deps
  }

  async open(signal: AbortSignal): Promise<AsyncDisposable> {
    const { context, roster, retries } = this.#deps
    const endpoint = await retries.retry('the API proxy', signal, async () => {
      const listen = { host: '127.0.0.1', port: API_PORT }
      const made = createEndpoint(context, { ...API_CHANNELS, listen })
      await made.start()
      return made
    })
    const closed = new AbortController()
    const timing = { intervalMs: POLL_INTERVAL_MS, firstDelayMs: POLL_INTERVAL_MS }
    const init = { name: 'API servers', ...timing, signal: closed.signal }
    const following = new ReconcileLoop(context, init).run(() => {
      const servers = roster.machines.filter(({ role }) => role === 'server')
      endpoint.setInstances(
        servers
          .map(({ node }) => ({ node: node as NodeId }))
          .filter(({ node }) => isReachable(context, node)),
      )
    })
    return {
      [Symbol.asyncDispose]: async () => {
        closed.abort()
        await following
        await endpoint.stop()
      },
    }
  }

  async plan(signal: AbortSignal): Promise<Setup> {
    const { machine, context } = this.#deps
    const { folder, network } = context
    const paths = findPrograms(machine.role, machine.binaries)
    const { ca, keys, agentToken = '' } = await this.#ticket(signal)
    return keys
      ? planStock({ machine, folder, paths, ca, keys, canLowerOomScore: canLowerOomScore() })
      : planK3s({ machine, network, folder, k3s: paths['k3s'] ?? '', agentToken })
  }

  async connect(signal: AbortSignal): Promise<KubernetesClient> {
    const { ca } = await this.#ticket(signal)
    return createKubernetesClient({ server: API_URL, ca, token: () => this.#token })
  }

  async serve(_: KubernetesClient, signal: AbortSignal): Promise<void> {
    for (;;) {
      await pause((TOKEN_SECONDS * 1_000) / 24, signal)
      await this.#ticket(signal)
    }
  }

  async #ticket(signal: AbortSignal): Promise<Ticket> {
    const { peers, retries } = this.#deps
    return await retries.retry('requesting credentials', signal, async () => {
      const { ticket } = await peers.ask({ type: 'ticket' }, signal)
      if (ticket === undefined) throw new Error('it gave no credentials')
      this.#token = ticket.token
      return ticket
    })
  }
}
