import { GrpcError } from '@mycelium/grpc'
import { Serial } from '@mycelium/interface/serial'
import { WAITING_MAX } from './constants.ts'

/** Serializes the operations on each volume. */
export class KeyedMutex {
  readonly #queues = new Map<string, { readonly serial: Serial; waiting: number }>()

  /** The volumes with an operation in progress. */
  get busy(): string[] {
    return [...this.#queues.keys()]
  }

  async take(name: string, work: () => Promise<void> | undefined): Promise<void> {
    const queue = this.#queues.get(name) ?? { serial: new Serial(), waiting: 0 }
    if (queue.waiting >= WAITING_MAX) throw new GrpcError('ABORTED', `volume ${name} is busy`)
    this.#queues.set(name, queue)
    queue.waiting++
    try {
      await queue.serial.run(work)
    } finally {
      if (--queue.waiting === 0) this.#queues.delete(name)
    }
  }
}
