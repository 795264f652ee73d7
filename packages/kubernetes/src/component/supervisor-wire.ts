/** Between a daemon and its warden: lines of JSON. Each ignores fields that it does not know. */
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

export interface Order {
  /** All may run until then: milliseconds since the boot. */
  readonly until?: number
  readonly isApiReady?: boolean
  readonly isEnd?: boolean
}

/** The warden answers each order with those of all programs. */
export interface ProgramState {
  readonly name: string
  readonly isRunning: boolean
  /** How often it has ended. */
  readonly ends: number
  /** What it printed before its last end, unless it has run well since. */
  readonly lastWords?: string | undefined
}

export function supervisorPaths(folder: string): Record<'socket' | 'programs' | 'logs', string> {
  const [socket, programs] = [join(folder, 'warden'), join(folder, 'programs.json')]
  return { socket, programs, logs: join(folder, 'logs') }
}

/** Only root reaches the socket. @returns what sends */
export function talk<Heard, Said>(
  socket: Socket,
  hear: (message: Heard) => void,
): (message: Said) => void {
  createInterface(socket)
    .on('error', () => {}) // 'close' follows
    .on('line', (line) => {
      try {
        hear(JSON.parse(line) as Heard)
      } catch {
        socket.destroy() // the other died within a line
      }
    })
  socket.on('error', () => {})
  return (message) => {
    // For one that stands still nothing piles up: the next message says it all again.
    if (socket.writable && !socket.writableNeedDrain) socket.write(`${JSON.stringify(message)}\n`)
  }
}
