/**
 * Uploads a large random value to the guest's Redis, and downloads it again and again on the same
 * connection. It compares each byte, and reports its progress.
 *
 * usage: transfer-client.ts ADDRESS PORT
 */
import { randomBytes } from 'node:crypto'
import { connect } from 'node:net'

/** The number of complete downloads, or what went wrong. */
export type TransferReport = number | string

const VALUE_BYTES = 4 * 2 ** 20
/** Several requests are under way, so that the download never rests. */
const REQUESTS = 2
const GET = 'GET value\r\n'

const [host = '', port = ''] = process.argv.slice(2)
const socket = connect({ host, port: Number(port) })
const tell = (report: TransferReport): unknown => process.send?.(report)
const value = Buffer.concat([
  Buffer.from(`$${VALUE_BYTES}\r\n`),
  randomBytes(VALUE_BYTES),
  Buffer.from('\r\n'),
])
let expected = Buffer.from('+OK\r\n')
let downloads = 0

socket.write('*3\r\n$3\r\nSET\r\n$5\r\nvalue\r\n')
socket.write(value)
socket.write(GET.repeat(REQUESTS - 1))
socket.on('data', (bytes: Buffer) => {
  while (bytes.length > 0) {
    const count = Math.min(bytes.length, expected.length)
    if (bytes.compare(expected, 0, count, 0, count) !== 0) socket.destroy(new Error('wrong bytes'))
    bytes = bytes.subarray(count)
    expected = expected.subarray(count)
    if (expected.length > 0) return
    tell(downloads++)
    expected = value
    socket.write(GET)
  }
})
socket.on('error', ({ message }) => tell(message))
socket.on('close', () => tell('the connection was closed'))
process.on('disconnect', () => process.exit())
