/**
 * Moves random data to or from a Redis server over one connection, and prints the MiB per second.
 * Neither direction writes to the server's disk.
 *
 * usage: transfer-load.ts ADDRESS download|upload
 */
import { randomBytes } from 'node:crypto'
import { connect } from 'node:net'

const MEBIBYTES = 8
const [host = '', direction] = process.argv.slice(2)
const socket = connect({ host, port: 6379, noDelay: true })
const chunks: AsyncIterator<Buffer> = socket[Symbol.asyncIterator]()

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`

/** Sends a command several times at once, and checks the responses. */
async function repeat(times: number, words: readonly string[], response: string): Promise<void> {
  socket.write(`*${words.length}\r\n${words.map(bulk).join('')}`.repeat(times), 'latin1')
  const expected = Buffer.from(response.repeat(times), 'latin1')
  for (let at = 0; at < expected.length;) {
    const next = await chunks.next()
    if (next.done || !next.value.equals(expected.subarray(at, (at += next.value.length))))
      throw new Error(`Redis gave another response to ${words[0]}`)
  }
}

const data = randomBytes(2 ** 20).toString('latin1')
if (direction === 'download') await repeat(1, ['SET', 'data', data], '+OK\r\n')
const startedAt = performance.now()
if (direction === 'download') await repeat(MEBIBYTES, ['GET', 'data'], bulk(data))
else await repeat(MEBIBYTES, ['PUBLISH', 'nobody', data], ':0\r\n')
console.log((MEBIBYTES * 1_000) / (performance.now() - startedAt))
socket.destroy()
