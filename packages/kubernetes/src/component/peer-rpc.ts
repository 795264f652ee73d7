/** The requests from agents to servers, which alone write the roster and hold the secrets. */
import { ConflictError, NotReadyError } from '@mycelium/component'
import { type PeerDeclaration, PeerRequest } from '@mycelium/component/peers'
import { isRevoked } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import * as z from 'zod'
import {
  type Applicant,
  type Machine,
  type Roster,
  withAdmission,
  withAdmitted,
  withMachine,
  withoutMachine,
} from '../core/roster.ts'
import { distribution, machineName } from './commands.ts'
import type { Context } from './context.ts'
import type { RosterStore } from './store.ts'

const keyPair = z.object({ cert: z.string(), key: z.string() })
const ticket = z.object({
  /** The API server's CA certificate, as PEM. */
  ca: z.string(),
  /** A token of the read-only service account. */
  token: z.string(),
  /** `agentToken` is for K3s, and `keys` for upstream binaries. */
  agentToken: z.string().optional(),
  keys: z
    .object({ kubelet: keyPair, kubeletServing: keyPair, proxy: keyPair, dns: keyPair })
    .optional(),
})
const peerRequest = z.discriminatedUnion('type', [
  z.object({ type: z.literal('join'), name: machineName, distribution }),
  z.object({ type: z.literal('leave') }),
  z.object({ type: z.literal('ticket') }),
])
const answer = z.object({
  /** A final refusal, which every other server would repeat. */
  refusal: z.string().optional(),
  /** A failure of this server. Another server may succeed. */
  trouble: z.string().optional(),
  index: z.int().optional(),
  ticket: ticket.optional(),
})

/** The credentials that an agent needs to run. */
export type Ticket = z.output<typeof ticket>
type Request = z.output<typeof peerRequest>
type Answer = z.output<typeof answer>
/** Issues the credentials of an agent. */
export type Issue = (machine: Machine, signal: AbortSignal) => Promise<Ticket>

const AGENT_REQUESTS = new PeerRequest({
  name: 'kubernetes',
  summary: 'join the cluster once it is admitted, get its own credentials, and leave',
  callers: 'members',
  request: peerRequest,
  response: answer,
  responseTo: (error): Answer => ({
    [error instanceof ConflictError ? 'refusal' : 'trouble']: messageOf(error),
  }),
})

export const PEERS: readonly PeerDeclaration[] = [
  AGENT_REQUESTS,
  {
    carrier: 'channel',
    spec: {
      name: 'kubernetes/',
      summary: 'reach the API server, if it is a machine of the cluster',
      callers: 'members',
    },
  },
]

export class PeerRpc {
  readonly #context: Context
  readonly #roster: RosterStore

  constructor(context: Context, roster: RosterStore) {
    this.#context = context
    this.#roster = roster
  }

  /** Serves the requests of agents on a server, until the result is disposed of. */
  open(issue: Issue): Disposable {
    return AGENT_REQUESTS.serve(this.#context, (asked, { from, signal }) =>
      this.#answer(from, asked, issue, signal),
    )
  }

  /**
   * Sends a request to each server in turn. Rejects with `ERR_NODE_CONFLICT` or
   * `ERR_NODE_NOT_READY`.
   */
  async ask(asked: Request, signal: AbortSignal): Promise<Answer> {
    const { machines = [] } = (await this.#roster.read({ signal })) ?? {}
    const troubles: string[] = []
    for (const { node, name } of machines.filter(({ role }) => role === 'server')) {
      const said = await AGENT_REQUESTS.ask(this.#context, node as NodeId, asked, { signal }).catch(
        (error: unknown): Answer => ({ trouble: messageOf(error) }),
      )
      if (said.refusal !== undefined) throw new ConflictError(said.refusal)
      if (said.trouble === undefined) return said
      troubles.push(`${name}: ${said.trouble}`)
    }
    if (troubles.length > 0)
      throw new NotReadyError(`no server could handle the request (${troubles.join('; ')})`)
    throw new NotReadyError('the cluster has no server', {
      fix: 'mycelium kubernetes enable on a full node first',
    })
  }

  /** Adds a machine to the roster, and returns its index. Only a full node can do this. */
  async enter(applicant: Applicant, signal: AbortSignal): Promise<number> {
    // After a recovery, no operator runs that would free the names of the lost machines.
    await this.removeRevoked((await this.#roster.read({ signal }))?.machines ?? [], signal)
    return await this.#list(applicant.node, (now) => withMachine(now, applicant), signal)
  }

  /** Allows a member to join as an agent. Only a full node can do this. */
  async admit(node: string, signal: AbortSignal): Promise<void> {
    this.#checkType(node)
    await this.#roster.change((now) => withAdmission(now, node, Date.now()), { signal })
  }

  /** Removes a machine from the roster. Only a full node can do this. */
  async removeMachine(node: string, signal: AbortSignal): Promise<void> {
    await this.#roster.change((now) => now && withoutMachine(now, node), { signal })
  }

  /** Removes those of the machines from the roster whose members are revoked. */
  async removeRevoked(machines: readonly Machine[], signal: AbortSignal): Promise<void> {
    for (const { node } of machines)
      if (isRevoked(this.#context.membership, node)) await this.removeMachine(node, signal)
  }

  async #list(
    node: string,
    by: (now: Roster | undefined) => Roster | string,
    signal: AbortSignal,
  ): Promise<number> {
    const { machines } = await this.#roster.change(by, { signal })
    return machines.find((one) => one.node === node)?.index ?? 0
  }

  #checkType(node: string): void {
    const { nodeType } = this.#context.members().find((one) => one.node === node) ?? {}
    if (nodeType === undefined)
      throw new ConflictError(`${node} is not a member: see mycelium nodes`)
    if (nodeType === 'hypha') throw new ConflictError('a client node (hypha) cannot run pods')
  }

  async #answer(node: NodeId, asked: Request, issue: Issue, signal: AbortSignal): Promise<Answer> {
    switch (asked.type) {
      case 'join': {
        this.#checkType(node)
        const admitted = (now?: Roster) => withAdmitted(now, { ...asked, node }, Date.now())
        return { index: await this.#list(node, admitted, signal) }
      }
      case 'leave':
        await this.removeMachine(node, signal)
        return {}
      case 'ticket': {
        const { machines = [] } = (await this.#roster.read({ signal })) ?? {}
        const machine = machines.find((one) => one.node === node)
        if (machine === undefined) throw new ConflictError('this machine is not in the cluster')
        return { ticket: await issue(machine, signal) }
      }
    }
  }
}
