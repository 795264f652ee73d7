/** A witness with faults. A request takes effect even if its sender has crashed. */
import { type Place, PlaceFullError, PlaceUnavailableError } from '@mycelium/interface'
import { createMemoryPlace, type MemoryPlaceCall } from '@mycelium/interface/testing'
import type { Host, World } from '@mycelium/simulator'

/** With `late`, some calls report a failure but are executed, either before or long after. */
export type Weather = 'well' | 'away' | 'full' | 'late'

type Files = Map<string, Uint8Array>

const LATE_MS_MAX = 5_000

export class SimWitness {
  readonly id: string
  readonly files: Files = new Map()
  /** The machines on which the witness is unmounted, so that they see a local directory instead. */
  readonly unmountedAt: Set<string> = new Set<string>()
  weather: Weather = 'well'
  /** The round-trip time. */
  answerMs = 20
  /** The number of calls sent to the witness, by type. */
  readonly sent: Record<MemoryPlaceCall['type'], number> = {
    create: 0,
    read: 0,
    write: 0,
    remove: 0,
  }
  readonly #world: World
  readonly #created: (by: Host, path: string, data: Uint8Array) => void
  readonly #mountPoints = new Map<string, Files>()

  constructor(
    world: World,
    id: string,
    created: (by: Host, path: string, data: Uint8Array) => void,
  ) {
    this.#world = world
    this.id = id
    this.#created = created
  }

  /** Returns the local contents of a machine's mount point. */
  mountPointOf(machine: string): Files {
    const files = this.#mountPoints.get(machine) ?? new Map<string, Uint8Array>()
    this.#mountPoints.set(machine, files)
    return files
  }

  /** Opens the witness as one run of a process sees it now. */
  open(host: Host): Place {
    if (this.unmountedAt.has(host.name))
      return createMemoryPlace({ files: this.mountPointOf(host.name) })
    const around = <T>(call: MemoryPlaceCall, perform: () => T): Promise<T> => {
      this.sent[call.type]++
      return this.#travel(host, () => this.#perform(host, call, perform))
    }
    return createMemoryPlace({ files: this.files, around })
  }

  #travel<T>(host: Host, perform: () => T): Promise<T> {
    const { clock, random, coverage } = this.#world
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    const back = (tell: () => void): void => {
      host.clock.schedule(host.clock.now() + Math.floor(this.answerMs / 2), tell)
    }
    const isLate = this.weather === 'late' && random.below(3) === 0
    const lateMs = isLate ? random.below(2) * random.below(LATE_MS_MAX) : 0
    if (isLate && random.below(2) === 0) {
      coverage.hit('place: outcome unknown')
      back(() => reject(new PlaceUnavailableError(this.id, 'the connection broke')))
    }
    clock.schedule(clock.now() + Math.ceil(this.answerMs / 2) + lateMs, () => {
      try {
        const result = perform()
        back(() => resolve(result))
      } catch (error) {
        back(() => reject(error))
      }
    })
    return promise
  }

  #perform<T>(host: Host, { type, path }: MemoryPlaceCall, perform: () => T): T {
    if (this.weather === 'away') throw new PlaceUnavailableError(this.id, 'it is away')
    if (this.weather === 'full' && type !== 'read') throw new PlaceFullError(this.id)
    const result = perform()
    const data = this.files.get(path)
    if (type === 'create' && result === true && data !== undefined) this.#created(host, path, data)
    return result
  }
}
