/**
 * Repeatedly reads the clock of the guest's Redis, which must lie between request and response.
 *
 * usage: clock-client.ts ADDRESS PORT
 */
import { connect } from 'node:net'

/** How far the guest's clock is outside that range, in milliseconds. Negative means behind. */
export type ClockReport = number

const [host = '', port = ''] = process.argv.slice(2)
const PAUSE_MS = 20
const ANSWER = /^\*2\r\n\$\d+\r\n(\d+)\r\n\$\d+\r\n(\d+)\r\n$/
const socket = connect({ host, port: Number(port), noDelay: true })
let askedAt = 0
let answer = ''

function ask(): void {
  answer = ''
  askedAt = Date.now()
  socket.write('TIME\r\n')
}

socket.on('connect', ask)
socket.on('data', (bytes) => {
  answer += bytes.toString()
  const [, seconds, microseconds] = ANSWER.exec(answer) ?? []
  if (seconds === undefined) return
  const guestMs = Number(seconds) * 1_000 + Number(microseconds) / 1_000
  const report: ClockReport = Math.min(guestMs - askedAt, Math.max(0, guestMs - Date.now()))
  process.send?.(report)
  setTimeout(ask, PAUSE_MS)
})
process.on('disconnect', () => process.exit())
