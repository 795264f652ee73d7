import { basename, join } from 'node:path'
import { messageOf } from '@mycelium/interface/errors'
import { createSeededRandom } from '@mycelium/simulator'
import { DiskWorkload } from '../disk-workload.ts'
import { DrillNode } from '../drill-node.ts'
import { DrilledVolume } from '../drilled-volume.ts'
import { Formation } from '../formation.ts'
import { DrillFailedError } from '../until.ts'
import type { Wire } from '../wire.ts'
import { LoopDisk } from './loop-disk.ts'
import { type HealthFault, REPORTED_MS_MAX, type Role } from './options.ts'
import {
  chooseVictim,
  type Injection,
  type Scenario,
  type ScenarioDeps,
  writeKey,
} from './scenario.ts'

/** The volume's lease has the default TTL of a VM's, and must outlast every fault. */
const TTL_MS = { default: 3_500, max: 30_000 } as const
/** The pause between rounds of the workload. These faults last, so a light load meets them too. */
const REST_MS = 100

type InjectedFault = Pick<Injection, 'names' | 'repair'> & {
  /** True if the victim must become unready and give up leadership. */
  readonly isOut?: true
}

/** Three voters, each on its own disk, and a volume under constant load. */
export class DiskScenario implements Scenario {
  readonly formation: Formation
  readonly #disks: ReadonlyMap<DrillNode, LoopDisk>
  /** Aborts when the volume's workload sees an error. */
  readonly #failed = new AbortController()
  readonly #user: DiskWorkload
  readonly #volume: DrilledVolume

  constructor({ folder, note: progress, slack, ...deps }: ScenarioDeps, { places }: Wire) {
    const signal = AbortSignal.any([deps.signal, this.#failed.signal])
    const nodes = places.map((place, at) => {
      return new DrillNode({ name: `disk-${at + 1}`, place, folder, signal, args: ['--no-vms'] })
    })
    this.formation = new Formation({ signal, progress }, { nodes, slack })
    this.#disks = new Map(nodes.map((node) => [node, new LoopDisk(join(folder, node.name))]))
    const onFailed = (cause: unknown): void => {
      const message = `the volume failed on ${this.#volume.owner.name}: ${messageOf(cause)}`
      this.#failed.abort(new DrillFailedError(message, { cause }))
    }
    this.#user = new DiskWorkload({ random: createSeededRandom(1), onFailed }, REST_MS)
    const ttlMs = Math.min(Math.round(TTL_MS.default * Math.max(1, slack)), TTL_MS.max)
    this.#volume = new DrilledVolume({ formation: this.formation, user: this.#user }, ttlMs)
  }

  async form(): Promise<void> {
    for (const disk of this.#disks.values()) await disk.create()
    await this.formation.form()
    await this.formation.waitReady(this.formation.nodes)
    await this.#volume.create()
  }

  async inject(fault: HealthFault, role: Role): Promise<Injection> {
    const { victim, other } = await chooseVictim(this.formation, role)
    await this.#volume.handOver(other)
    const { names, isOut, repair } = await this.#injectFault(fault, victim, other)
    const expectWorking = async (): Promise<void> => {
      await writeKey(this.formation, other)
      if (isOut) await this.#waitOut(victim)
      await this.#volume.waitFlushes()
    }
    return {
      victim,
      names,
      expectWorking,
      repair: async () => {
        await repair()
        await this.#waitHealthy()
      },
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using ends = new AsyncDisposableStack()
    for (const [node, disk] of this.#disks) {
      ends.defer(() => node.failMachine())
      ends.defer(() => disk.setFrozen(false))
    }
    // This is not awaited, because its requests end only when the daemons do.
    void this.#user.stop()
  }

  async #injectFault(
    fault: HealthFault,
    victim: DrillNode,
    other: DrillNode,
  ): Promise<InjectedFault> {
    const disk = this.#disks.get(victim)
    if (disk === undefined) throw new TypeError(`${victim.name} has no disk`)
    if (fault === 'disk-hung') {
      await disk.setFrozen(true)
      return { names: ['data-disk-hung'], isOut: true, repair: () => disk.setFrozen(false) }
    }
    if (fault === 'disk-full') {
      await disk.fill()
      const repair = (): Promise<void> => restart(victim, () => disk.makeRoom())
      return { names: ['data-disk-full'], repair }
    }
    if (fault === 'disk-read-only') {
      await disk.abort()
      // Some kernels answer with EIO after an abort, and others with EROFS.
      const names = ['data-disk-read-only', 'data-disk-broken']
      // A replica whose flush has failed stays out until a reboot, unless it is replaced.
      const recover = async (): Promise<void> => {
        await disk.remount()
        await victim.loseCopies()
      }
      return { names, isOut: true, repair: () => restart(victim, recover) }
    }
    if (fault === 'disk-emptied') {
      // Keep the socket. An installed service has it elsewhere, and so still responds.
      await disk.empty(basename(victim.socket))
      const repair = (): Promise<void> => restart(victim, () => replace(victim, { disk, other }))
      return { names: ['data-disk-emptied'], isOut: true, repair }
    }
    await victim.loseCopies()
    return { names: ['replica-missing'], repair: () => Promise.resolve() }
  }

  async #waitOut(victim: DrillNode): Promise<void> {
    const check = async (): Promise<string | undefined> => {
      const status = await victim.look()
      if (status === undefined) return `${victim.name} does not respond`
      if (status.isReady) return `${victim.name} is still ready: ${status.message}`
      return status.primary.isLeader ? `${victim.name} still leads` : undefined
    }
    await this.formation.wait(check, 'stepping down', REPORTED_MS_MAX)
  }

  async #waitHealthy(): Promise<void> {
    await this.formation.waitVoters()
    await this.formation.wait(async () => {
      for (const node of this.formation.nodes) {
        const status = await node.look()
        if (status === undefined) return `${node.name} does not respond`
        const left = status.warnings?.find(({ name }) => name.startsWith('data-disk-'))
        if (!status.isReady || left) return `${node.name}: ${left?.message ?? status.message}`
      }
      return undefined
    }, 'the recovery')
    await this.#volume.check()
  }
}

async function restart(node: DrillNode, meanwhile: () => Promise<void>): Promise<void> {
  await node.failMachine()
  await meanwhile()
  node.up()
}

/** Revokes a node, and lets its machine join as a new one. */
async function replace(
  node: DrillNode,
  { disk, other }: { readonly disk: LoopDisk; readonly other: DrillNode },
): Promise<void> {
  await disk.empty()
  await other.command('revoke', { node: node.id })
  await node.join((await other.command('token.create', {})).token)
}
