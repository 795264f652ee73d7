/**
 * Tests with new connections whether members reach each other's ports. Established connections
 * prove nothing, because a firewall that is enabled later lets them continue.
 */
import { createServer, type Server } from 'node:net'
import { codeOf } from '@mycelium/component'
import type { PortUse } from '@mycelium/component/core'
import { PeerRequest, type PeerRequestDeps } from '@mycelium/component/peers'
import { type NodeId, TransportRefusedError, TransportUnreachableError } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { dialableHosts, listenOnHosts, openSocket } from '@mycelium/interface/net'
import { Serial } from '@mycelium/interface/serial'
import * as z from 'zod'
import { LINKS_MAX } from '../core/session-constants.ts'
import { withoutLoopback } from '../session-dialler.ts'
import { type CommandResult, portTest } from './commands.ts'

/** The timeout of a connection. It allows for one lost SYN, which TCP repeats after 1 s. */
const CONNECT_MS = 2_500
/** The most ports that a member may ask to be tested. */
export const TARGETS_MAX = 32

type PortTest = z.output<typeof portTest>
type Direction = CommandResult<'links.check'>['directions'][number]

const target = portTest.pick({ setting: true, first: true, last: true, port: true })
const tests = z.array(portTest).max(TARGETS_MAX)
const request = z.discriminatedUnion('op', [
  /** Connect to these ports of the sender. */
  z.object({
    op: z.literal('connect'),
    hosts: z.array(portTest.shape.host).max(LINKS_MAX),
    targets: z.array(target).max(TARGETS_MAX),
  }),
  /** Listen, and have the sender connect. */
  z.object({ op: z.literal('listen') }),
])

type Request = z.output<typeof request>

export const PORT_TESTS = new PeerRequest({
  name: 'ports',
  summary: 'test the ports between the two; only a full node may name other hosts',
  callers: 'members',
  request,
  response: tests,
  timeoutMs: 8_000,
})

export interface PortCheckDeps extends PeerRequestDeps {
  /** Returns the hosts on which this node listens, and those at which others reach it. */
  readonly hosts: () => { readonly listen: string[]; readonly reachable: string[] }
  /** Returns the ports of this node. One that `isBound` is known to have its listener. */
  readonly ports: () => readonly (PortUse & { readonly isBound?: boolean })[]
  /** Returns true if that member may learn which ports of this host are open. */
  readonly mayName: (member: NodeId, host: string) => boolean
}

export class PortCheck implements Disposable {
  readonly #deps: PortCheckDeps
  /** One test would take the temporary listeners of another for lasting ones. */
  readonly #listening = new Serial()
  readonly #served: Disposable

  constructor(deps: PortCheckDeps) {
    this.#deps = deps
    this.#served = PORT_TESTS.serve(deps, (asked, { from, signal }) =>
      asked.op === 'connect'
        ? this.#connect(from, asked)
        : this.#whileListening((connect) => this.#ask(from, connect), signal),
    )
  }

  /** Tests the ports between this node and each member, in both directions. */
  async check(members: readonly NodeId[]): Promise<Direction[]> {
    const { self } = PORT_TESTS.transportOf(this.#deps)
    const test = async (from: NodeId, to: NodeId, message: Request): Promise<Direction> => {
      try {
        return { from, to, tests: await this.#ask(from === self ? to : from, message) }
      } catch (error) {
        return { from, to, tests: [], failure: failureOf(error) }
      }
    }
    const outbound = Promise.all(members.map((to) => test(self, to, { op: 'listen' })))
    const inbound = this.#whileListening((connect) =>
      Promise.all(members.map((from) => test(from, self, connect))),
    )
    return (await Promise.all([outbound, inbound])).flat()
  }

  [Symbol.dispose](): void {
    this.#served[Symbol.dispose]()
  }

  async #ask(member: NodeId, message: Request): Promise<PortTest[]> {
    return await PORT_TESTS.ask(this.#deps, member, message)
  }

  /**
   * Listens on the members' ports that are not in use, since a firewall may refuse a connection
   * just as a closed port does. It takes both ends of a range, and skips users' ports that are off.
   */
  async #whileListening<Result>(
    work: (request: Request) => Promise<Result>,
    signal?: AbortSignal,
  ): Promise<Result> {
    return await this.#listening.run(async () => {
      signal?.throwIfAborted()
      const { listen, reachable } = this.#deps.hosts()
      const [servers, targets]: [Server[], z.output<typeof target>[]] = [[], []]
      try {
        for (const { setting, first, last, usedBy, isBound } of this.#deps.ports()) {
          for (const port of new Set([first, last])) {
            const opened = isBound ? [] : await listenIfFree(listen, port)
            const isOff = usedBy === 'users' && opened.length > 0
            if (isOff) for (const server of opened) server.close()
            else targets.push({ setting, first, last, port })
            servers.push(...opened)
          }
        }
        return await work({ op: 'connect', hosts: reachable.slice(0, LINKS_MAX), targets })
      } finally {
        for (const server of servers) server.close()
      }
    })
  }

  /** Tests each port at all hosts of a member. Like links, it needs only one of them. */
  async #connect(member: NodeId, asked: Request & { readonly op: 'connect' }): Promise<PortTest[]> {
    const named = withoutLoopback(dialableHosts(asked.hosts), (host) => host)
    const hosts = named.filter((host) => this.#deps.mayName(member, host))
    if (hosts.length === 0) return []
    const testOf = async (one: z.output<typeof target>): Promise<PortTest> => {
      try {
        return { ...one, host: await Promise.any(hosts.map((host) => knock(host, one.port))) }
      } catch (error) {
        const [first] = (error as AggregateError).errors as unknown[]
        return { ...one, host: hosts[0] ?? '', error: codeOf(first) }
      }
    }
    return await Promise.all(asked.targets.map(testOf))
  }
}

/** Resolves to no server if the port is taken, or is closed to this user. */
async function listenIfFree(hosts: readonly string[], port: number): Promise<Server[]> {
  const create = (): Server => createServer((socket) => socket.destroy()).on('error', () => {})
  return await listenOnHosts({ hosts, ports: [port], create }).catch(() => [])
}

/** Opens a connection and closes it without sending data. Resolves to the host. */
async function knock(host: string, port: number): Promise<string> {
  const late = new AbortController()
  const error = Object.assign(new Error('no answer'), { code: 'ETIMEDOUT' })
  // One more turn of I/O tells a process that was paused from a connection that failed.
  using _ = setTimeout(() => setImmediate(() => late.abort(error)), CONNECT_MS)
  const socket = await openSocket({ host, port }, late)
  socket.destroy()
  return host
}

function failureOf(error: unknown): string {
  // The member is connected, so it most likely does not know this protocol.
  const isUnknown =
    error instanceof TransportRefusedError || error instanceof TransportUnreachableError
  const hint = isUnknown ? '; it may run an older release' : ''
  return `${messageOf(error)}${hint}`
}
