import { setTimeout } from 'node:timers/promises'
import type { AbortOptions } from '@mycelium/interface'
import { NbdLine, type NbdRequest } from '@mycelium/storage/engine'
import { pathOf } from '../core/qemu/qemu-descriptors.ts'
import type { TpmDisk } from './tpm-store.ts'

/** The delay before a request that has failed is repeated. */
const RETRY_MS = 250

/**
 * Returns a TPM's view of a disk that another process serves. Like QEMU, it repeats each request
 * until it succeeds, so the guest sees neither an error of the disk nor a change of its server.
 *
 * @param socketFd - a descriptor that refers to the server's socket
 */
export function exportedTpmDisk(socketFd: number, exportName: string): TpmDisk {
  const ask = async (request: NbdRequest, { signal }: AbortOptions): Promise<void> => {
    for (;;) {
      signal?.throwIfAborted()
      // Requests are rare, and a flush of our servers covers the writes of all connections.
      const line = new NbdLine(pathOf(socketFd), exportName)
      const close = (): void => line.close()
      signal?.addEventListener('abort', close)
      const error = await line.ask(request)
      signal?.removeEventListener('abort', close)
      close()
      if (error === 0) return
      await setTimeout(RETRY_MS, undefined, { signal })
    }
  }
  return {
    read: (offset, bytes, options) =>
      ask({ command: 'read', offset, length: bytes.length, bytes }, options),
    write: (offset, bytes, options) =>
      ask({ command: 'write', offset, length: bytes.length, bytes }, options),
    flush: (options) => ask({ command: 'flush', offset: 0, length: 0 }, options),
  }
}
