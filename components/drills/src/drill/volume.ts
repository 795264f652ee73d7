import { setTimeout } from 'node:timers/promises'
import type { LocalCeph } from '@mycelium/ceph/testing'
import type { Random } from '@mycelium/interface'
import { createSeededRandom } from '@mycelium/simulator'
import { DiskWorkload } from './disk-workload.ts'
import { DrillBucket } from './drill-bucket.ts'
import { addCeph, startDrillCeph } from './drill-ceph.ts'
import { DrillNode } from './drill-node.ts'
import { DrilledVolume } from './drilled-volume.ts'
import type { FailoverDeps } from './failover.ts'
import { Formation } from './formation.ts'
import { waitHealthy } from './pair-trial.ts'
import { DrillFailedError } from './until.ts'
import { FAILURES } from './volume-deaths.ts'
import { VOLUME_DEATHS, type VolumeDeath, type VolumeDrillInit } from './volume-options.ts'
import type { VolumeKill, VolumeReport } from './volume-report.ts'
import { createWire, type Wire } from './wire.ts'

/** The timeout for a silent replica: a fifth of the default, so that 100 failures take minutes. */
const SLOW_MS = 1_000
/** The longest random delay before a failure, so that it can hit any phase of the workload. */
const DELAY_MS_MAX = 100

type VolumeDeps = Pick<FailoverDeps, 'folder' | 'signal' | 'note'>

/**
 * Fails a volume's machines one after another while its disk is in use. A violated guarantee goes
 * into the report. Rejects if the drill is aborted or cannot continue.
 */
export async function drillVolume(init: VolumeDrillInit, deps: VolumeDeps): Promise<VolumeReport> {
  await using wire = await createWire(init.engine === 'ceph' ? 4 : 3, deps.signal)
  const [, , , fourth] = wire.places
  await using ceph = fourth && (await startDrillCeph(fourth, deps.folder))
  await using drill = new VolumeDrill(init, deps, wire)
  return await drill.run(ceph)
}

class VolumeDrill implements AsyncDisposable {
  readonly #init: VolumeDrillInit
  readonly #note: VolumeDeps['note']
  /** Aborts every wait when the workload fails. */
  readonly #failed = new AbortController()
  readonly #random: Random
  readonly #formation: Formation
  readonly #bucket: DrillBucket | undefined
  readonly #user: DiskWorkload
  readonly #volume: DrilledVolume
  readonly #kills: VolumeKill[] = []

  constructor(init: VolumeDrillInit, { folder, note, ...deps }: VolumeDeps, wire: Wire) {
    const signal = AbortSignal.any([deps.signal, this.#failed.signal])
    const [, , third] = wire.places
    if (!third?.signalAll)
      throw new Error(`the drill needs network namespaces, but runs ${wire.description}`)
    const args = ['--no-vms']
    const settings = ['env', `MYCELIUM_VOLUME_SLOW_MS=${SLOW_MS}`]
    const nodes = wire.places
      .slice(0, init.two ? 2 : 3)
      .map((place) => ({ ...place, prefix: [...place.prefix, ...settings] }))
      .map((place, at) => new DrillNode({ name: `node-${at + 1}`, place, folder, signal, args }))
    this.#init = init
    this.#note = note
    this.#random = createSeededRandom(init.seed)
    this.#formation = new Formation({ signal, progress: note }, { nodes, slack: init.slack })
    this.#bucket = init.two ? new DrillBucket(third) : undefined
    this.#user = new DiskWorkload({
      random: this.#random.fork('user'),
      onFailed: (error) => this.#failed.abort(error),
    })
    this.#volume = new DrilledVolume(
      { formation: this.#formation, user: this.#user },
      init.ttl,
      init.engine,
    )
  }

  async run(ceph: LocalCeph | undefined): Promise<VolumeReport> {
    const { kills, deaths } = this.#init
    let doing = 'forming'
    try {
      await (this.#bucket?.form(this.#formation) ?? this.#formation.form())
      if (ceph) await addCeph(this.#formation, ceph)
      await this.#volume.create()
      const where = ceph ? 'is on Ceph' : `has ${this.#formation.nodes.length} replicas`
      this.#note(`a volume ${where}, and is in use over NBD`)
      for (let index = 0; index < kills; index++) {
        const how = deaths[index % deaths.length] ?? 'all'
        doing = `failure ${index + 1} (${VOLUME_DEATHS[how]})`
        const kill = await this.#survive(how)
        this.#kills.push(kill)
        this.#note(`${doing}: the workload waited ${kill.waitMs} ms`)
      }
      await this.#user.stop()
      this.#failed.signal.throwIfAborted()
      return this.#report()
    } catch (caught) {
      const error: unknown = this.#failed.signal.reason ?? caught
      if (!(error instanceof DrillFailedError)) throw error
      return { ...this.#report(), ok: false, problem: `${doing}: ${error.message}` }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#user.stop()
    await Promise.all(this.#formation.nodes.map((node) => node.failMachine()))
    await this.#bucket?.stop()
  }

  async #survive(how: VolumeDeath): Promise<VolumeKill> {
    const [formation, volume] = [this.#formation, this.#volume]
    const anyOf = (nodes: readonly DrillNode[]): DrillNode =>
      nodes[this.#random.below(nodes.length)] ?? volume.owner
    // Otherwise the last survivor would both own and lead, and no failing replica would lead.
    const owner = anyOf(formation.nodes)
    await volume.handOver(owner)
    const other = anyOf(formation.nodes.filter((node) => node !== owner))
    const leader = await formation.leader()
    await setTimeout(this.#random.below(DELAY_MS_MAX))
    await volume.waitInSync()
    this.#user.takeWaitMs()
    const victims = await FAILURES[how]({ volume, formation, owner, other })
    await (this.#bucket ? waitHealthy(formation) : formation.waitVoters())
    await volume.check()
    return { how, ledPrimary: victims.includes(leader), waitMs: this.#user.takeWaitMs() }
  }

  #report(): VolumeReport {
    const { seed, ttl: ttlMs, engine } = this.#init
    return {
      ok: true,
      ...(engine && { engine }),
      seed,
      ttlMs,
      slowMs: SLOW_MS,
      ...this.#user.counts,
      kills: this.#kills,
    }
  }
}
