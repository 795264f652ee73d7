import { Duplex } from 'node:stream'
import { onTestFinished } from 'vitest'
import { createProjectEngine, type ProjectEngine } from '../../src/index.ts'
import type { NativeEngine } from '../../src/testing.ts'

/**
 * Creates a client that dies instead of sending the data that `isLast` matches. Its streams are not
 * sockets.
 */
export function mortalEngine(
  native: NativeEngine,
  isLast: (sent: string) => boolean,
): ProjectEngine {
  const mortal = createProjectEngine({
    async connect() {
      const socket = await native.connect()
      const stream = new Duplex({
        read() {},
        write(chunk: Buffer, _, done) {
          if (isLast(chunk.toString())) mortal.close()
          else socket.write(chunk, done)
        },
        destroy(error, done) {
          socket.destroy()
          done(error)
        },
      })
      socket
        .on('data', (chunk) => stream.push(chunk))
        .on('error', () => {})
        .on('close', () => stream.push(null))
      return stream
    },
  })
  onTestFinished(() => {
    mortal.close()
  })
  return mortal
}
