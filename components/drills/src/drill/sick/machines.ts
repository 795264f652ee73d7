/** The disks and CPUs of the two machines of a `DrillLan`, and the faults that make them sick. */
import { execFile, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { embed } from '@mycelium/interface/embed'
import { messageOf } from '@mycelium/interface/errors'
import type { DrillNode } from '../drill-node.ts'
import type { DrillLan, DrillLanDeps } from '../project/lan.ts'
import { prefixOfGroup } from './cpu-groups.ts'
import { type DiskFault, isDiskFault, type SickFault } from './faults.ts'
import { FaultyDisk } from './faulty-disk.ts'

const LOSS_PERCENT = 5
const BUSY_LOOPS = embed('./busy-loops.sh', import.meta.url)
const WITH_BOOT_ID = embed('./with-boot-id.sh', import.meta.url)

export interface SickMachinesInit {
  /** The drill's directory. */
  readonly folder: string
  /** Whether each machine gets its own disk, which the faults of a disk need. */
  readonly hasDisks: boolean
  /** The directory of each machine's CPU cgroup, which `busy` needs. */
  readonly cpuGroups: readonly string[]
}

/** Ends a fault. A machine whose disk has returned errors is rebooted. */
export type Cure = () => Promise<void>

const bootIdFileOf = ({ folder }: FaultyDisk): string => `${folder}.boot-id`

/** It must be used in a PID and a mount namespace, whose end removes the disks and the loops. */
export class SickMachines {
  readonly #disks: readonly FaultyDisk[]
  readonly #cpuGroups: readonly string[]

  private constructor(disks: readonly FaultyDisk[], cpuGroups: readonly string[]) {
    this.#disks = disks
    this.#cpuGroups = cpuGroups
  }

  /** Rejects with `ERR_NODE_NOT_READY` if the disks cannot be made. */
  static async create({ folder, hasDisks, cpuGroups }: SickMachinesInit): Promise<SickMachines> {
    if (!hasDisks) return new SickMachines([], cpuGroups)
    const disks = await FaultyDisk.createAll([1, 2].map((one) => join(folder, `disk-${one}`)))
    // An unmounted disk must also leave the other machine's mount namespace.
    await promisify(execFile)('mount', ['--make-rshared', '/'])
    for (const disk of disks) await writeFile(bootIdFileOf(disk), `${randomUUID()}\n`)
    return new SickMachines(disks, cpuGroups)
  }

  /** What `DrillLan.form` needs to run its nodes on these machines. */
  get lanDeps(): Pick<DrillLanDeps, 'prefixes' | 'dataFolders'> {
    const ownBoot = ['unshare', '--mount', '--propagation', 'slave', 'sh', '-c', WITH_BOOT_ID]
    const prefixes = [0, 1].map((index) => {
      const [group, disk] = [this.#cpuGroups[index], this.#disks[index]]
      return [
        ...(group ? prefixOfGroup(group) : []),
        ...(disk ? [...ownBoot, bootIdFileOf(disk)] : []),
      ]
    })
    return { prefixes, dataFolders: this.#disks.map(({ folder }) => join(folder, 'data')) }
  }

  /** Makes a machine sick. A hung witness affects both. */
  async inject(lan: DrillLan, node: DrillNode, fault: SickFault): Promise<Cure> {
    if (isDiskFault(fault)) return await this.#breakDisk(lan, node, fault)
    switch (fault) {
      case 'busy':
        return await startBusyLoops(this.#cpuGroups[lan.nodes.indexOf(node)])
      case 'stopped-daemon':
        node.freeze(true)
        return () => Promise.resolve(node.freeze(false))
      case 'lossy-link':
        await node.setLoss(LOSS_PERCENT)
        return () => node.setLoss(0)
      case 'hung-witness':
        lan.freezeWitness(true)
        return () => Promise.resolve(lan.freezeWitness(false))
    }
  }

  /** @throws {TypeError} the machines were created without disks */
  diskOf(lan: DrillLan, node: DrillNode): FaultyDisk {
    const disk = this.#disks[lan.nodes.indexOf(node)]
    if (disk === undefined) throw new TypeError(`${node.name} has no disk of its own`)
    return disk
  }

  /** Boots a machine after `pullPlug`, with a working disk and an empty page cache. */
  async boot(lan: DrillLan, node: DrillNode): Promise<void> {
    const disk = this.diskOf(lan, node)
    await disk.setFault(undefined)
    const remount = (): Promise<string | undefined> =>
      disk.remount().then(() => undefined, messageOf)
    await lan.formation.wait(remount, 'mounting the disk again')
    // The page cache is gone, which a node concludes from a new boot id.
    await writeFile(bootIdFileOf(disk), `${randomUUID()}\n`)
    await node.restorePower()
  }

  async #breakDisk(lan: DrillLan, node: DrillNode, fault: DiskFault): Promise<Cure> {
    const disk = this.diskOf(lan, node)
    await disk.setFault(fault)
    if (fault !== 'disk-errors') return () => disk.setFault(undefined)
    return async () => {
      await node.pullPlug()
      await this.boot(lan, node)
    }
  }
}

/** The loops have the daemon's priority, and take only their machine's share of CPU time. */
async function startBusyLoops(group: string | undefined): Promise<Cure> {
  if (group === undefined) throw new TypeError('the machine has no CPU cgroup of its own')
  const [program = '', ...args] = [...prefixOfGroup(group), 'sh', '-c', BUSY_LOOPS]
  const loops = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'], detached: true })
  const exited = once(loops, 'exit')
  await Promise.race([once(loops.stdout, 'data'), exited])
  if (loops.exitCode !== null) throw new Error(`the busy loops ended with ${loops.exitCode}`)
  return async () => {
    process.kill(-loops.pid!, 'SIGKILL')
    await exited
  }
}
