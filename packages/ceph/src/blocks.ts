import type { Range } from '@mycelium/storage'
import { FLAGS, type Operation, type Outcome } from '@mycelium/storage/engine'
import type { ImageConnection } from './connection.ts'
import { Layout } from './core/layout.ts'

export const DONE: Outcome = { type: 'done' }

type ListData = (signal: AbortSignal) => Promise<readonly Range[]>

/** Executes the block operations of an image or a snapshot. */
export class ImageBlocks {
  readonly #connection: ImageConnection
  readonly #listData: ListData
  /** Listing asks for every object, so it is done once, and later writes are added. */
  readonly #layout = new Layout()
  #isListed = false

  constructor(connection: ImageConnection, listData: ListData) {
    this.#connection = connection
    this.#listData = listData
  }

  /** Has the next request for extents list the data again, because others may have written. */
  invalidateLayout(): void {
    this.#isListed = false
  }

  async run(operation: Operation, signal: AbortSignal): Promise<Outcome> {
    if (operation.type === 'read') {
      const bytes = Buffer.allocUnsafe(operation.length)
      await this.#connection.send({ ...operation, command: 'read', bytes }, signal)
      return { type: 'data', bytes }
    }
    if (operation.type === 'extents') {
      if (!this.#isListed) for (const range of await this.#listData(signal)) this.#layout.add(range)
      this.#isListed = true
      return { type: 'layout', extents: this.#layout.extents(operation) }
    }
    // Ceph confirms a write only when it is durable.
    if (operation.type === 'flush') return DONE
    if (operation.type !== 'write' && operation.type !== 'zero')
      throw new TypeError(`operation ${operation.type} is for replicas, which Ceph manages itself`)
    const isHole = operation.type === 'zero' && operation.mayUnmap
    if (!isHole) this.#layout.add(operation)
    const flags = operation.type === 'zero' && !isHole ? FLAGS.noHole : 0
    await this.#connection.send({ ...operation, command: operation.type, flags }, signal)
    return DONE
  }
}
