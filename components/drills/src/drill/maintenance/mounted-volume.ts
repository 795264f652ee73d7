import type { Random } from '@mycelium/interface'
import { BLOCK_BYTES } from '../../core/block-ledger.ts'
import { DISK_BYTES, DiskWorkload } from '../disk-workload.ts'
import type { DrillNode } from '../drill-node.ts'
import { NbdDisk } from '../nbd-disk.ts'
import { DrillFailedError } from '../until.ts'
import type { Machines } from './machines.ts'

const name = 'drill'
/** The pause between two rounds of reads and writes, which leaves the CPU to the upgrade. */
const REST_MS = 500

/**
 * A volume with three replicas, mounted as a socket on the first machine. A client uses it over
 * one connection. Unlike a file system, a socket leaves nothing in the kernel if the drill dies.
 */
export class MountedVolume implements AsyncDisposable {
  readonly #machines: Machines
  readonly #node: DrillNode
  readonly #user: DiskWorkload
  #error: Error | undefined

  constructor(machines: Machines, random: Random) {
    this.#machines = machines
    this.#node = machines.nodes[0]
    const onFailed = (error: unknown): void => void (this.#error = error as Error)
    this.#user = new DiskWorkload({ random, onFailed }, REST_MS)
  }

  async mount(): Promise<void> {
    await this.#node.command('volume.create', { name, sizeBytes: DISK_BYTES, copies: 3 })
    const said = await this.#node.type(['volume', 'mount', name, '--socket', '-o', 'json'])
    const { at } = JSON.parse(said) as { readonly at: string }
    const socket = new URL(at).searchParams.get('socket') ?? ''
    await this.#user.use(new NbdDisk({ socket, exportName: name }))
    await this.check()
  }

  /**
   * Checks that every block reads correctly, and that all replicas catch up. Returns the client's
   * longest wait since the last call.
   */
  async check(): Promise<number> {
    const { counts } = this.#user
    const wanted = counts.reads + DISK_BYTES / BLOCK_BYTES
    this.#user.readAll()
    await this.#machines.formation.wait(async () => {
      if (this.#error) throw new DrillFailedError(`the mounted volume: ${this.#error.message}`)
      if (counts.reads < wanted) return 'it does not answer'
      const { state, message } = await this.#machines.ask('volume.show', { name })
      return state === 'healthy' ? undefined : message
    }, 'reading the mounted volume')
    return this.#user.takeWaitMs()
  }

  async unmount(): Promise<void> {
    await this.#user.stop()
    await this.#node.type(['volume', 'unmount', name])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#user.stop()
  }
}
