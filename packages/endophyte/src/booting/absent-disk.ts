import { Duplex } from 'node:stream'
import type { BlockVolume } from '@mycelium/interface'
import { createNbdServer } from '@mycelium/nbd'
import { DiskError } from '../errors.ts'

/**
 * Completes QEMU's NBD handshake for a disk of this size, without which QEMU does not start. No
 * request is ever answered. When the connection is closed, QEMU repeats them on its next one.
 */
export function serveAbsentDisk(client: Duplex, sizeBytes: number): void {
  const refuse = (): Promise<never> => Promise.reject(new DiskError('the disk is not attached'))
  const volume: BlockVolume = {
    ...{ id: 'absent', sizeBytes, blockBytes: 4_096, writer: 0n },
    ...{ read: refuse, write: refuse, flush: refuse, writeZeroes: refuse, discard: refuse },
    ...{ extents: refuse, resize: refuse, [Symbol.asyncDispose]: () => Promise.resolve() },
  }
  const server = createNbdServer({
    exports: [{ name: '', volume }],
    // The server reads its requests from this stream, which never has any.
    interpose: ({ stream, unsent }) => {
      const silent = new Duplex({ read: () => {}, write: (_chunk, _encoding, done) => done() })
      stream.once('close', () => silent.destroy()).write(unsent)
      stream.resume()
      return silent
    },
  })
  server.accept(client)
  client.resume()
}
