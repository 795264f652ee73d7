/**
 * The test of `witness add`: nodes race to create the same files, and each file must have one
 * winner. One node coordinates, and each racer accesses the witness itself.
 */
import { randomUUID } from 'node:crypto'
import { type NodeContext, NotReadyError } from '@mycelium/component'
import type { PeerRequestDeps } from '@mycelium/component/peers'
import type { AbortOptions, NodeId, Place } from '@mycelium/interface'
import { type OpenedPlace, openPlace, provePlace } from '@mycelium/places'
import { withAccessFix } from '../witness-records/access-fix.ts'
import { RACE_CALL_MS, RACE_MS_MAX, RACES_MAX } from '../witness-records/constants.ts'
import { type GuardDeps, guardPlace, withMarker } from '../witness-records/guarded-place.ts'
import { type Answer, type Call, RACE_CALLS, type RaceRequest } from './peer-rpc.ts'
import { openLogin, type PlaceRecord } from '../witness-records/store.ts'

const OPENED: Answer = { hasSubfolders: true }

const base64Of = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64')

interface OpenRace {
  readonly url: string
  readonly place: OpenedPlace
  readonly cancel: () => void
}

interface Outcome {
  readonly namesCount: number
  readonly serves: PlaceRecord['serves']
}

type Deps = PeerRequestDeps & Pick<NodeContext, 'seed'> & GuardDeps

/** Coordinates races, and takes part in those of other nodes. */
export class Races implements AsyncDisposable {
  readonly #deps: Deps
  readonly #open = new Map<string, OpenRace>()

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /**
   * Runs a race for a command on this node. Rejects with `ERR_PLACE_UNFIT`, or with
   * `ERR_NODE_NOT_READY` naming a racer that cannot use the witness.
   */
  async run(
    witness: Pick<PlaceRecord, 'url' | 'logins'>,
    racers: readonly NodeId[],
    options: AbortOptions,
  ): Promise<Outcome> {
    const { url } = witness
    const onUnwritable = (cause: unknown): void => {
      // A node that does not race need not have the directory.
      if (racers.includes(this.#deps.membership.node))
        throw new NotReadyError(`on this node: ${withAccessFix(url, cause)}`, { cause })
    }
    const test = (): Promise<Outcome> => this.#race(witness, racers, options)
    return await withMarker(this.#deps, { url, onUnwritable }, test, options)
  }

  async #race(
    { url, logins }: Pick<PlaceRecord, 'url' | 'logins'>,
    racers: readonly NodeId[],
    options: AbortOptions,
  ): Promise<Outcome> {
    const race = randomUUID()
    const ask = (node: NodeId, what: Call): Promise<Answer> => this.#ask(node, { race, call: what })
    try {
      let hasSubfolders = true
      for (const node of racers) {
        const opened = await ask(node, { type: 'open', url, sealed: logins?.[node] })
        hasSubfolders &&= opened.hasSubfolders === true
      }
      const views = racers.map((node) => viewOf((what) => ask(node, what)))
      const { namesCount } = await provePlace(views, { ...options, hasSubfolders })
      const serves: PlaceRecord['serves'] = {}
      for (const node of racers) serves[node] = (await ask(node, { type: 'serves' })).isSo === true
      return { namesCount, serves }
    } finally {
      // A racer that misses this closes the witness when the race times out.
      await Promise.allSettled(racers.map((node) => ask(node, { type: 'close' })))
    }
  }

  /** Executes a call that the rule has allowed. */
  async answer(asked: RaceRequest): Promise<Answer> {
    const url = this.#open.get(asked.race)?.url
    try {
      return await this.#execute(asked)
    } catch (error) {
      if (!url) throw error
      return { error: withAccessFix(url, error) }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const race of this.#open.keys()) await this.#close(race)
  }

  async #ask(node: NodeId, what: RaceRequest): Promise<Answer> {
    const isSelf = node === this.#deps.membership.node
    const got = await RACE_CALLS.ask(this.#deps, node, what).catch((cause: unknown) => {
      const fix = 'start it, or update it if it runs an older version'
      throw new NotReadyError(`the replica ${node} did not join the witness test`, { cause, fix })
    })
    if (got.error === undefined) return got
    throw new NotReadyError(`on ${isSelf ? 'this node' : node}: ${got.error}`)
  }

  async #execute({ race, call: what }: RaceRequest): Promise<Answer> {
    if (what.type === 'open') return this.#begin(race, what)
    const place = this.#open.get(race)?.place
    if (place === undefined)
      throw new Error('the witness test took too long, or the node was restarted')
    switch (what.type) {
      case 'create':
        return { isSo: await place.create(what.path, Buffer.from(what.data, 'base64')) }
      case 'read': {
        const found = await place.read(what.path)
        return { data: found && base64Of(found) }
      }
      case 'remove':
        await place.remove(what.path)
        return {}
      case 'serves':
        return { isSo: await place.isServedHere() }
      case 'close':
        await this.#close(race)
        return {}
    }
  }

  #begin(race: string, what: Call & { readonly type: 'open' }): Answer {
    const { clock, seed } = this.#deps
    if (this.#open.has(race)) return OPENED
    if (this.#open.size >= RACES_MAX)
      throw new Error(`${RACES_MAX} other witnesses are being tested`)
    const init = { login: openLogin(what, seed), timeoutMs: RACE_CALL_MS }
    const place = guardPlace(this.#deps, openPlace(what.url, init))
    const cancel = clock.schedule(clock.now() + RACE_MS_MAX, () => void this.#close(race))
    this.#open.set(race, { url: what.url, place, cancel })
    return OPENED
  }

  async #close(race: string): Promise<void> {
    const open = this.#open.get(race)
    this.#open.delete(race)
    open?.cancel()
    await open?.place[Symbol.asyncDispose]()
  }
}

function viewOf(ask: (what: Call) => Promise<Answer>): Pick<Place, 'create' | 'read' | 'remove'> {
  return {
    create: async (name, data, options) => {
      options?.signal?.throwIfAborted()
      return (await ask({ type: 'create', path: name, data: base64Of(data) })).isSo === true
    },
    read: async (name) => {
      const { data } = await ask({ type: 'read', path: name })
      return data === undefined ? undefined : Buffer.from(data, 'base64')
    },
    remove: async (name) => void (await ask({ type: 'remove', path: name })),
  }
}
