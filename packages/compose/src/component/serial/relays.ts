/** Offers the serial devices that this machine's settings list, and relays those that are given. */
import {
  type Finding,
  isFullNode,
  NotReadyError,
  type Offer,
  ReconcileLoop,
} from '@mycelium/component'
import { EngineRefusedError } from '../../errors.ts'
import type { Context } from '../context.ts'
import { withEngine } from '../guest/engine-access.ts'
import { findGuest } from '../guest/vm.ts'
import type { ProjectRecord } from '../store.ts'
import { FINDINGS } from './findings.ts'
import { SERIAL_SERVICE } from './plan.ts'
import { type RelayDeps, SerialRelay } from './relay.ts'

/** A change of a record wakes the loop. */
const INTERVAL_MS = 60_000
const UNLISTED = 'serialDevices no longer lists it'

/** A device of this machine that a project has. */
interface Use {
  readonly key: string
  readonly record: ProjectRecord
  readonly path: string
  readonly port: number
}

interface Running {
  readonly relay: SerialRelay
  readonly end: AbortController
  readonly done: Promise<void>
}

export class SerialRelays {
  readonly loop: ReconcileLoop
  readonly #context: Context
  readonly #listed: readonly string[]
  readonly #running = new Map<string, Running>()

  constructor(context: Context, listed: readonly string[], signal: AbortSignal) {
    this.#context = context
    this.#listed = listed
    this.loop = new ReconcileLoop(context, { name: 'serial', intervalMs: INTERVAL_MS, signal })
  }

  /** Only a full node has the keys of the engines. */
  get offers(): Offer[] {
    if (this.#listed.length === 0 || !isFullNode(this.#context)) return []
    return [{ service: SERIAL_SERVICE, details: { paths: [...this.#listed] } }]
  }

  get findings(): Finding[] {
    return this.#uses().flatMap(({ key, record: { name: project }, path }) => {
      const why = this.#listed.includes(path) ? this.#running.get(key)?.relay.problem : UNLISTED
      return why === undefined ? [] : [FINDINGS['serial-device']({ path, project, why })]
    })
  }

  /** Runs until the component stops. Never rejects. */
  async run(): Promise<void> {
    if (this.#listed.length === 0) return
    await this.loop.run(() => this.#runOnly(this.#uses()))
    await this.#runOnly([])
  }

  #uses(): Use[] {
    const { records, membership } = this.#context
    return records.all.flatMap((record) =>
      (record.serialDevices ?? []).flatMap(({ path, node }, port) =>
        node === membership.node ? { key: `${record.id} ${port} ${path}`, record, path, port } : [],
      ),
    )
  }

  async #runOnly(uses: readonly Use[]): Promise<void> {
    // Two deploys at once may both have been given a device.
    const wanted = this.#listed.flatMap((path) => uses.find((use) => use.path === path) ?? [])
    for (const [key, { end, done }] of this.#running) {
      if (wanted.some((use) => use.key === key)) continue
      end.abort()
      await done
      this.#running.delete(key)
    }
    for (const use of wanted.filter(({ key }) => !this.#running.has(key))) {
      const { clock, fabric } = this.#context
      const isPeerSilent = async () => ((await fabric.checkPeers?.()) ?? []).length > 0
      const deps = { clock, isPeerSilent, connect: this.#connectorOf(use) }
      const [relay, end] = [new SerialRelay(deps, use.path), new AbortController()]
      this.#running.set(use.key, { relay, end, done: relay.run(end.signal) })
    }
  }

  #connectorOf({ record: { id, name }, port }: Use): RelayDeps['connect'] {
    const context = this.#context
    return async (work, signal) => {
      const record = context.records.all.find((one) => one.id === id)
      if (record === undefined || record.stage === 'new') return
      if ((await findGuest(context, record, { signal }))?.state !== 'running') return
      try {
        await withEngine(context, record, (engine) => engine.withSerialPort(port, work, { signal }))
      } catch (cause) {
        const isOld =
          cause instanceof EngineRefusedError && cause.message.includes('does not exist')
        if (!isOld) throw cause
        throw new NotReadyError('its system is too old', {
          cause,
          remedy: `mycelium update ${name}`,
        })
      }
    }
  }
}
