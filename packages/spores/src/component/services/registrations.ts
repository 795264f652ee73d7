/** Applies and stores the registrations of this node. */
import { UsageError } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import type {
  LocalInstance,
  LocalInstances,
  Registration,
} from '../../discovery/local-instances.ts'
import type { StoredRegistration } from './commands.ts'
import { RESERVED_PREFIX, type ServicesContext } from './context.ts'
import type { ServicesConfig } from './settings.ts'
import { readRegistrations, storePath, writeRegistrations } from './store.ts'

type Key = Pick<StoredRegistration, 'service' | 'instance'>

export class Registrations {
  /** Why stored registrations are not in effect, by `SERVICE/INSTANCE` or by the file's path. */
  readonly problems: Map<string, string> = new Map()
  readonly #folder: string
  readonly #config: ServicesConfig
  readonly #local: LocalInstances
  #stored: readonly StoredRegistration[] = []
  /** Changes run in turn, because each rewrites the whole file. */
  readonly #serial = new Serial()

  constructor({ folder }: ServicesContext, config: ServicesConfig, local: LocalInstances) {
    this.#folder = folder
    this.#config = config
    this.#local = local
  }

  /** Applies the stored registrations, without waiting for their probes. It never rejects. */
  async restore(): Promise<void> {
    this.#stored = await readRegistrations(this.#folder).catch((error: unknown) => {
      const why = (error as NodeJS.ErrnoException).code ?? 'it is malformed'
      this.problems.set(storePath(this.#folder), why)
      return []
    })
    for (const one of this.#stored) {
      try {
        this.#check(one)
        void this.#local.register(one.service, optionsOf(one))
      } catch (error) {
        this.problems.set(keyOf(one), messageOf(error))
      }
    }
  }

  /**
   * Stores a registration and applies it. Resolves after its first probe.
   *
   * @throws {UsageError} if it is invalid, not allowed or too large; nothing has changed then
   */
  async add(one: StoredRegistration): Promise<LocalInstance> {
    const { probed } = await this.#serial.run(async () => {
      this.#check(one)
      await this.#store(one, [one])
      return { probed: this.#local.register(one.service, optionsOf(one)) }
    })
    return await probed
  }

  /** @throws {UsageError} if there is no such registration */
  async remove(key: Key): Promise<void> {
    await this.#serial.run(async () => {
      if (!this.#stored.some((one) => keyOf(one) === keyOf(key))) {
        throw new UsageError(`${keyOf(key)} is not registered here: see mycelium service list`)
      }
      await this.#store(key, [])
      await this.#local.deregister(key.service, key.instance)
    })
  }

  /** Resolves when the changes that have begun are stored. */
  async settled(): Promise<void> {
    await this.#serial.run(() => {})
  }

  async #store(key: Key, replacement: readonly StoredRegistration[]): Promise<void> {
    const stored = [...this.#stored.filter((one) => keyOf(one) !== keyOf(key)), ...replacement]
    await writeRegistrations(this.#folder, stored)
    this.#stored = stored
    this.problems.delete(keyOf(key))
    this.problems.delete(storePath(this.#folder))
  }

  #check(one: StoredRegistration): void {
    if (one.service.startsWith(RESERVED_PREFIX)) {
      throw new UsageError(`names that start with ${RESERVED_PREFIX} are reserved`)
    }
    try {
      this.#local.check(one.service, optionsOf(one))
    } catch (cause) {
      if (!(cause instanceof RangeError)) throw cause
      // The library calls the probe `health`.
      throw new UsageError(cause.message.replace(/^health/, 'probe'), { cause })
    }
    const [program] = one.probe?.command ?? []
    if (program !== undefined && !this.#config.probePrograms.includes(program)) {
      throw new UsageError(
        `a probe may not run ${program}: give its absolute path, add that to the setting ` +
          'probePrograms, and restart the node',
      )
    }
  }
}

const keyOf = ({ service, instance }: Key): string => `${service}/${instance}`

function optionsOf({ instance, endpoints, probe }: StoredRegistration): Registration {
  return { name: instance, endpoints, ...(probe && { health: probe }) }
}
