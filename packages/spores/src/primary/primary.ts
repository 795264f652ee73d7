/** One node's access to the shared state: always a client, and a replica if it has a directory. */
import {
  type AbortOptions,
  type Defaulted,
  KeyValueClosedError,
  type Logger,
  type NodeId,
} from '@mycelium/interface'
import { ABORT_OPTIONS, checkType, givenOptions, warnOnce } from '@mycelium/interface/arguments'
import { createUptimeClock, withClockAndRandom } from '@mycelium/interface/system'
import type { RaftStatus } from '@mycelium/raft'
import { checkMembersChange } from '../client/check-arguments.ts'
import { reasonOf } from '../client/failures.ts'
import { GroupClient } from '../client/primary-client.ts'
import { createPrimaryLeases, type PrimaryLeases } from '../leases/primary-leases.ts'
import type { MembersChange, MembersView } from '../core/protocol/model.ts'
import { ForeignDirectoryError, PrimaryRefusedError } from '../errors.ts'
import { type FencedCalls, withFencedLock } from '../calls/fenced-writes.ts'
import { type KeySpace, KeySpaces } from './key-spaces.ts'
import { LeaseLoop } from '../leases/lease-loopback.ts'
import { LocalReplica } from './local-replica.ts'
import { Locks } from '../calls/lock.ts'
import {
  checkPrimaryArguments,
  checkReplicaArguments,
  type ListDeps,
  type PrimaryDeps,
  type PrimaryInit,
} from './primary-init.ts'
import { READY_OPTIONS, type ReadyOptions, untilReady } from '../client/primary-ready.ts'
import { formerSelfOf, type PrimaryStatus } from './primary-status.ts'
import type { Primary, WithKeySpaces } from './primary-types.ts'
import { simpleCallsOver } from '../calls/simple-calls.ts'
import type { ExtensionsInit } from '../core/server/leader-extensions.ts'

/** Creates this node's handle on the shared state. Call `start` before using it. */
export function createPrimary(
  deps: Defaulted<Omit<PrimaryDeps, 'logger'>> & { readonly logger?: Logger },
  init: PrimaryInit = {},
): Primary & FencedCalls & WithKeySpaces {
  const primary = createServingPrimary(deps, init)
  const { state, leases } = primary
  const locks = new Locks({ leases, clock: deps.clock ?? createUptimeClock() })
  const stop = primary.stop.bind(primary)
  const calls = withFencedLock(simpleCallsOver(state, locks), state)
  return Object.assign(primary, calls, { stop: () => locks.closeBefore(stop) })
}

/** A node whose replica also serves requests that have not come over its transports. */
export interface ServingPrimary extends Primary, WithKeySpaces {
  readonly state: GroupClient
  readonly local: Pick<LocalReplica, 'replica' | 'serve' | 'whileClosed'>
}

/** Like {@link createPrimary}, without the shortcuts. With `extensions`, it can be a store. */
export function createServingPrimary(
  deps: Parameters<typeof createPrimary>[0],
  init: PrimaryInit,
  extensions?: ExtensionsInit,
  lists?: ListDeps,
): ServingPrimary {
  checkPrimaryArguments(deps, init)
  const { logger = { log: (): void => {} } } = deps
  const all = withClockAndRandom({ ...deps, logger }, createUptimeClock)
  return new NodePrimary({ ...all, ...lists }, { ...init, extensions })
}

class NodePrimary implements ServingPrimary {
  readonly state: GroupClient
  readonly leases: PrimaryLeases
  readonly local: LocalReplica
  readonly #deps: PrimaryDeps
  readonly #spaces: KeySpaces
  readonly #stopped = new AbortController()
  #starting: Promise<void> | undefined
  #stopping: Promise<void> | undefined

  constructor(
    deps: PrimaryDeps & ListDeps,
    init: PrimaryInit & { extensions: ExtensionsInit | undefined },
  ) {
    const { clock, random, logger, transports } = deps
    this.#deps = deps
    // This connects the node's lease client to its own lease server.
    const loop = new LeaseLoop()
    this.state = new GroupClient(
      {
        clock,
        random,
        logger,
        transport: transports.primary,
        nodes: () => this.#nodes(),
        isRival: (group) => this.local.isRival(group),
        voters: () => this.local.replica?.voters,
        local: { ask: (requests, { signal }) => this.local.ask(requests, signal) },
        usesLocal: () =>
          this.local.folder !== undefined && !this.local.replica?.isBehind && !deps.isRemoved?.(),
        obstacle: () => this.status().error?.message,
        isStore: init.extensions !== undefined,
      },
      init.pollsMax === undefined ? {} : { pollsMax: init.pollsMax },
    )
    this.#spaces = new KeySpaces({
      clock,
      random,
      client: this.state,
      replica: () => this.local.replica,
      askAlone: async (node, request) => (await this.local.askPeer(node, [request]))[0],
    })
    this.leases = createPrimaryLeases({
      clock,
      random,
      transport: transports.leases,
      leaders: this.state.leaders,
      loop,
    })
    const parts = { client: this.state, spaces: this.#spaces, loop, stopped: this.#stopped.signal }
    this.local = new LocalReplica(deps, parts, init)
  }

  keySpace(name: string): KeySpace {
    checkType('name', name, 'string')
    return this.#spaces.space(name)
  }

  async start(options: AbortOptions = {}): Promise<void> {
    givenOptions('start', options, ABORT_OPTIONS).signal?.throwIfAborted()
    if (this.#stopped.signal.aborted) throw new KeyValueClosedError()
    if (this.#starting) warnOnce('MYCELIUM_MISUSE', 'start() of the shared state was called twice')
    this.#starting ??= this.local.start().catch((error: unknown) => {
      this.#starting = undefined
      throw error
    })
    await this.#starting
  }

  async ready(given?: ReadyOptions): Promise<void> {
    const options = givenOptions('ready', given, READY_OPTIONS)
    const { clock, transports } = this.#deps
    const { self } = transports.primary
    const { replica } = this.local
    const owner = replica && formerSelfOf(replica)
    if (owner !== undefined) {
      const error = new ForeignDirectoryError(this.local.folder ?? '', { owner, self })
      if (replica?.isSolo) throw error
      warnOnce('MYCELIUM_MISUSE', error.message)
    }
    const raft = (): RaftStatus | undefined => this.local.replica?.raft.status()
    const [{ state, leases }, stopped] = [this, this.#stopped.signal]
    const members = this.members.bind(this)
    await untilReady({ clock, self, state, leases, members, stopped, raft }, options)
  }

  async stop(): Promise<void> {
    await (this.#stopping ??= this.#stop())
  }

  async #stop(): Promise<void> {
    this.#stopped.abort(new Error('the shared state of this node has stopped'))
    // The caller of `start` gets its error.
    if (this.#starting) await Promise.allSettled([this.#starting])
    await this.local.halt()
    await Promise.all([this.state.close(), this.leases.stop()])
    await this.local.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  setFolder(folder: string | undefined): void {
    if (folder !== undefined) checkReplicaArguments(this.#deps, folder)
    this.local.setFolder(folder)
  }

  /** Returns the connected nodes, with the known leader first. */
  #nodes(): readonly NodeId[] {
    const { primary } = this.#deps.transports
    const leader = this.local.replica?.server.leader
    const peers = primary.peers()
    const own = this.local.replica === undefined ? [] : [primary.self]
    if (leader === undefined) return [...own, ...peers]
    return [leader, ...[...own, ...peers].filter((node) => node !== leader)]
  }

  status(): PrimaryStatus {
    return this.local.status()
  }

  async checkPlace(): Promise<void> {
    await this.local.replica?.witnesses?.check()
  }

  async members(options?: AbortOptions): Promise<MembersView> {
    options = givenOptions('members', options, ABORT_OPTIONS)
    const answer = await this.state.ask({ type: 'members' }, options)
    if (answer.type === 'members') return answer.view
    throw new PrimaryRefusedError(reasonOf(answer))
  }

  async changeMembers(change: MembersChange, options?: AbortOptions): Promise<void> {
    checkMembersChange(change)
    options = givenOptions('changeMembers', options, ABORT_OPTIONS)
    const answer = await this.state.ask({ type: 'change-members', change }, options)
    if (answer.type !== 'done') throw new PrimaryRefusedError(reasonOf(answer))
  }

  async capture(): Promise<Iterable<Uint8Array>> {
    return await this.local.capture()
  }
}
