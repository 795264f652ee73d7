/** Stands in for the disks of projects, VMs and volumes, which are in memory here. */
import { randomUUID } from 'node:crypto'
import type { BlockVolume, Clock, NodeId } from '@mycelium/interface'
import type { Snapshots, SnapshotView } from '@mycelium/storage/component'
import type { DiskContent } from '@mycelium/vms'
import { bytesAsVolume } from '../../src/read-only-volume.ts'
import { blankDisk } from '../backup-kit.ts'

interface Disk {
  bytes: Buffer
  snapshots: { readonly view: SnapshotView; readonly bytes: Buffer }[]
}

async function bytesOf(volume: BlockVolume): Promise<Buffer> {
  const bytes = Buffer.alloc(volume.sizeBytes)
  await volume.read(0, bytes)
  return bytes
}

export class Disks {
  readonly all = new Map<string, Disk>()
  /** Is awaited before each snapshot. */
  beforeSnapshot: (name: string, signal: AbortSignal | undefined) => unknown = () => {}
  /** Is awaited before each write of a clone or a restore. */
  beforeWrite: (offset: number) => unknown = () => {}
  readonly #unfinished = new Map<string, BlockVolume>()
  readonly #clock: Clock

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Replaces the content of a disk, or creates it. */
  write(name: string, bytes: Buffer): void {
    this.all.set(name, { snapshots: [], ...this.all.get(name), bytes })
  }

  async fill(name: string, { sizeBytes, fill, resumption }: DiskContent): Promise<void> {
    const key = `${name} ${resumption?.id}`
    const disk = this.#unfinished.get(key) ?? blankDisk(sizeBytes)
    this.#unfinished.delete(key)
    const write: BlockVolume['write'] = async (offset, ...rest) => {
      await this.beforeWrite(offset)
      await disk.write(offset, ...rest)
    }
    const watched = new Proxy(disk, {
      get: (_, member: keyof BlockVolume) => {
        const value = member === 'write' ? write : disk[member]
        return typeof value === 'function' ? value.bind(disk) : value
      },
    })
    await fill(watched).catch((error: unknown) => {
      if (resumption?.isExpectedAfter(error)) this.#unfinished.set(key, disk)
      throw error
    })
    this.write(name, await bytesOf(disk))
  }

  /** Returns the snapshots as one node serves them. */
  snapshotsAt(node: NodeId): Snapshots {
    const diskOf = (name: string): Disk => this.all.get(name)!
    const contentOf = (name: string, label: string): Buffer =>
      diskOf(name).snapshots.find(({ view }) => view.name === label)!.bytes
    const take: Snapshots['take'] = async (name, { name: label, reason }, { signal }) => {
      await this.beforeSnapshot(name, signal)
      const [{ bytes, snapshots }, id] = [diskOf(name), randomUUID()]
      const [time, sizeBytes] = [Math.floor(this.#clock.unixMs()), bytes.length]
      const view = { id, name: label ?? `s${id.slice(0, 8)}`, reason, time, sizeBytes }
      snapshots.push({ view: { ...view, nodes: [node] }, bytes })
      return snapshots.at(-1)!.view
    }
    return {
      take,
      list: async (name) => diskOf(name).snapshots.map(({ view }) => view),
      remove: async (name, label) => {
        diskOf(name).snapshots = diskOf(name).snapshots.filter(({ view }) => view.name !== label)
      },
      open: async (name, label) => ({
        ...bytesAsVolume(contentOf(name, label)),
        changesSince: async () => undefined,
      }),
      rollBack: async (name, label, options) => {
        const undo = await take(name, { reason: 'rollback' }, options)
        this.write(name, contentOf(name, label))
        return undo
      },
    }
  }
}
