/** An honest node: a whole member on a simulated network, clock and disk. */
import type { Signer } from '@mycelium/identity'
import type { MessageTransport, NodeId } from '@mycelium/interface'
import type { Host, SimulatedProcess } from '@mycelium/simulator'
import { Member } from '../../src/consensus.ts'
import type { ConsensusDeps } from '../../src/consensus-types.ts'
import { CONSENSUS_MESSAGE_BYTES } from '../../src/constants.ts'
import { proveEvidence } from '../../src/core/evidence.ts'
import type { LogGenesis } from '../../src/core/lineage.ts'
import type { Author } from '../../src/core/signed.ts'
import { DivergedError } from '../../src/errors.ts'
import { MemoryVotes } from '../memory-votes.ts'
import { compute, crypto } from '../results/record.ts'
import { FORBIDDEN, type Oracle } from './oracle.ts'

export const VIEW_MS = 400

export interface Keys extends Author {
  readonly voteSigner: Signer
}

export interface Site {
  readonly oracle: Oracle
  readonly genesis: LogGenesis
  readonly nodes: readonly NodeId[]
  /** Called with each message before the network gets it. */
  overhear(from: NodeId, message: Uint8Array): void
  /** Called before and after each write, where the machine may be crashed. */
  atWrite(machine: Machine): void
}

export class Machine {
  readonly keys: Keys
  readonly process: SimulatedProcess
  votes: MemoryVotes
  /** This is absent while the node is down or starting. */
  member: Member | undefined
  /** The pending calls of the current run. */
  openCalls: Set<unknown> = new Set()
  readonly #site: Site
  #listeners: (readonly [string, (event: never) => void])[] = []
  #seenHeight = 0

  constructor(site: Site, keys: Keys) {
    this.#site = site
    this.keys = keys
    this.votes = new MemoryVotes(keys.voteSigner)
    this.process = site.oracle.world.start(keys.node, (host) => {
      host.clock.schedule(0, () => this.#boot(host))
      return (from, message) => this.tell('message', { from, message })
    })
  }

  /** Emits an event as the member's transport would. */
  tell(type: string, detail: object): void {
    for (const [of, listener] of this.#listeners) if (of === type) listener({ detail } as never)
  }

  crash(downMs: number): void {
    if (!this.process.isRunning) return
    this.process.crash()
    this.member = undefined
    this.openCalls = new Set()
    this.#listeners = []
    const { clock } = this.#site.oracle.world
    clock.schedule(clock.now() + downMs, () => this.process.restart())
  }

  loseFolder(voteSigner: Signer): void {
    this.crash(1)
    this.votes = new MemoryVotes(voteSigner)
    this.#seenHeight = 0
  }

  /** Makes a call, which must settle and may fail only as the contract allows. */
  call(work: (member: Member) => Promise<unknown>): void {
    const { member, openCalls } = this
    const { oracle } = this.#site
    if (member === undefined) return
    const call = work(member)
      .catch(({ code, message, cause }: Error & { code?: string }) => {
        oracle.demand(
          /SUPERSEDED|REJECTED|EXPIRED|NO_RESULT/.test(code ?? '') || this.#mayStopBy(cause),
          `a call: ${message}`,
        )
        oracle.world.coverage.hit(`call: ${code}`)
      })
      .finally(() => openCalls.delete(call))
    openCalls.add(call)
  }

  describe(): string {
    const { role, height, view, members } = this.member?.status ?? {}
    const pending = this.member
      ?.pending()
      .map((it) => `${it.key} +${it.approvedBy.length} -${it.rejectedBy.length}`)
    return `${role} of ${members?.length} at ${height}/${view}: ${pending?.join()}`
  }

  /** With more than f Byzantine members, a quorum can have another state. */
  #mayStopBy(error: unknown): boolean {
    return this.#site.oracle.isOverrun && error instanceof DivergedError
  }

  #boot(host: Host): void {
    const { oracle, genesis } = this.#site
    const { clock, random } = host
    const { votes } = this
    const wait = (msMax: number): Promise<void> =>
      new Promise((resolve) => clock.schedule(clock.now() + random.below(msMax), resolve))
    votes.beforeWrite = () => {
      this.#site.atWrite(this)
      return this.process.isRunning ? wait(8) : new Promise(() => {})
    }
    votes.afterWrite = () => {
      this.#showDecisions()
      this.#site.atWrite(this)
      return this.process.isRunning ? undefined : new Promise(() => {})
    }
    const deps: ConsensusDeps = {
      clock,
      random,
      votes,
      signer: this.keys.signer,
      transport: this.#transport(host),
      compute: async ({ input }) => compute(input),
      approve: async ({ key }) => {
        if (key === 'slow') await wait(5 * VIEW_MS)
        return key !== FORBIDDEN
      },
    }
    const defer = (callback: () => void): void => void clock.schedule(0, callback)
    const member = new Member(
      deps,
      { genesis, viewMs: VIEW_MS },
      { crypto, defer, snapshotHeights: 3 },
    )
    member.addEventListener('error', ({ detail }) =>
      oracle.demand(this.#mayStopBy(detail), `S5: stopped, ${detail.stack}`),
    )
    member.addEventListener('evidence', ({ detail }) => {
      const culprits = proveEvidence(crypto, detail, oracle.ledger.roster)
      oracle.demand(
        culprits.every((node) => oracle.liars.includes(node)),
        'S5: accused',
      )
      oracle.world.coverage.hit(`evidence: ${detail.type}`)
    })
    member.start().then(
      () => (this.member = member),
      (error: Error) => oracle.demand(false, `no start: ${error.stack}`),
    )
  }

  #showDecisions(): void {
    for (const records of this.votes.heights.slice(this.#seenHeight + 1)) {
      if (this.#site.oracle.seeRecords(records)) this.#seenHeight++
    }
  }

  #transport(host: Host): MessageTransport {
    const self = this.keys.node
    let last: unknown
    return {
      self,
      messageBytesMax: CONSENSUS_MESSAGE_BYTES,
      peers: () => this.#site.nodes.filter((node) => node !== self),
      addEventListener: (type, listener) => void this.#listeners.push([type, listener]),
      send: (to, message) => {
        if (message !== last) this.#site.overhear(self, message as Uint8Array)
        last = message
        if (!this.#site.oracle.liars.includes(to)) host.send(to, message as Uint8Array)
        return true
      },
      request: () => Promise.reject(new Error('a member only sends')),
      handle: () => () => {},
    }
  }
}
