/**
 * A client of the guest's Redis on one TCP connection. It appends values to a list, checks the
 * returned length, and reads the list at the end. This reveals a stale or different guest.
 *
 * usage: network-client.ts ADDRESS PORT REQUESTS_UNDER_WAY
 */
import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import type { ClientCommand, ClientReport } from '../network/client-protocol.ts'

const [host = '', port = '', parallel = ''] = process.argv.slice(2)
const socket = connect({ host, port: Number(port), noDelay: true })
const problems: string[] = []
let sent = 0
let answered = 0
let read = 0
let lastAt = performance.now()
let gapMs = 0
let isReading = false
let reportAt = Infinity

const value = (key: number): string => `value-${key * 7_919}`

function report(): void {
  const told: ClientReport = { answered, gapMs, problems }
  process.send?.(told)
  gapMs = 0
  reportAt = Infinity
}

function fail(problem: string): void {
  problems.push(problem)
  report()
}

function set(): void {
  sent++
  socket.write(`RPUSH values ${value(sent)}\r\n`)
}

function readNext(): void {
  if (read < answered) socket.write(`LINDEX values ${read}\r\n`)
  else report()
}

function take(line: string): void {
  if (answered === sent) {
    if (line.startsWith('$')) return // This line is the length of the next value.
    if (line !== value(++read)) fail(`key ${read} was ${line}`)
    readNext()
    return
  }
  if (line !== `:${++answered}`) fail(`answer ${answered} was ${line}`)
  if (answered >= reportAt) report()
  if (!isReading) set()
  else if (answered === sent) readNext()
}

socket.on('error', ({ message }) => fail(message))
socket.on('close', () => fail('the connection was closed'))
socket.on('connect', () => {
  for (let count = 0; count < Number(parallel); count++) set()
})
createInterface({ input: socket }).on('line', (line) => {
  const now = performance.now()
  gapMs = Math.max(gapMs, now - lastAt)
  lastAt = now
  take(line)
})
process.on('message', (command: ClientCommand) => {
  if (command.type === 'go on') reportAt = answered + command.count
  else isReading = true
})
process.on('disconnect', () => process.exit())
