import { addAbortListener } from 'node:events'
import type { Socket } from 'node:net'
import type { AbortOptions } from '@mycelium/interface'
import { readWhole } from '@mycelium/interface/streams'
import { HEAD_BYTES_MAX } from '../core/qemu/migration-stream.ts'
import { OUTGOING_URI } from '../core/qemu/qemu-descriptors.ts'
import { MachineStateError } from '../errors.ts'
import type { QmpClient } from './qmp-client.ts'
import { NamelessSocket } from './nameless-socket.ts'

/** The socket on which QEMU's outgoing migrations are received. */
export class MigrationSocket implements Disposable {
  readonly #socket: NamelessSocket
  #next: ((connection: Socket) => void) | undefined

  /** @throws the system's error */
  constructor() {
    this.#socket = new NamelessSocket((connection) => {
      if (this.#next) this.#next(connection)
      else connection.destroy()
    })
  }

  /** QEMU's {@link DESCRIPTOR.outgoing}. */
  get fd(): number {
    return this.#socket.fd
  }

  /** Closes this process's descriptor once QEMU has inherited it. */
  handedOn(): void {
    this.#socket.handedOn()
  }

  [Symbol.dispose](): void {
    this.#socket[Symbol.dispose]()
  }

  /**
   * Makes QEMU migrate into this process, and returns the stream. Calls must not overlap. QEMU
   * needs the capabilities `events` and `x-ignore-shared`.
   *
   * Rejects with `ERR_ENDOPHYTE_MACHINE_STATE` if QEMU cannot migrate or sends more than
   * {@link HEAD_BYTES_MAX}.
   */
  async receive(qmp: QmpClient, { signal }: AbortOptions = {}): Promise<Uint8Array> {
    signal?.throwIfAborted()
    let socket: Socket | undefined
    using _ = signal && addAbortListener(signal, () => socket?.destroy())
    const bytes = new Promise<Uint8Array>((resolve, reject) => {
      this.#next = (connection) => {
        this.#next = undefined
        socket = connection
        collect(connection).then(resolve, reject)
      }
    })
    bytes.catch(() => {})
    try {
      const ended = migrationEnd(qmp)
      await qmp.execute('migrate', { uri: OUTGOING_URI })
      const status = await ended
      if (status !== 'completed') {
        const { 'error-desc': reason = status } = await qmp.execute('query-migrate')
        throw new MachineStateError({ doing: 'save', reason })
      }
      return await bytes
    } catch (error) {
      if (signal?.aborted) throw signal.reason
      throw error
    } finally {
      this.#next = undefined
      socket?.destroy()
    }
  }
}

/**
 * Resolves with the final status of the next migration: `completed`, `failed` or `cancelled`.
 * Rejects with `ERR_ENDOPHYTE_QMP_LOST` if QEMU ends first.
 */
export function migrationEnd(qmp: QmpClient): Promise<string> {
  const finished = new AbortController()
  const status = new Promise<string>((resolve, reject) => {
    qmp.addEventListener(
      'MIGRATION',
      ({ detail }) => {
        if (['completed', 'failed', 'cancelled'].includes(detail.status)) resolve(detail.status)
      },
      { signal: finished.signal },
    )
    void qmp.closed.then(reject)
  }).finally(() => {
    finished.abort()
  })
  status.catch(() => {}) // the caller may fail before awaiting it
  return status
}

function collect(socket: Socket): Promise<Uint8Array> {
  const reason = `more than ${HEAD_BYTES_MAX} bytes: guest memory must be in it`
  return readWhole(socket, HEAD_BYTES_MAX, () => new MachineStateError({ doing: 'save', reason }))
}
