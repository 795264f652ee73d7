/** The JSON lines protocol between a daemon and its supervisor. Both ignore unknown fields. */
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

/** A message from the daemon to the supervisor. */
export interface Order {
  /** The deadline until which the programs may run, in milliseconds since boot. */
  readonly until?: number
  readonly isApiReady?: boolean
  readonly isEnd?: boolean
}

/** The state of one program. The supervisor replies to each order with those of all programs. */
export interface ProgramState {
  readonly name: string
  readonly isRunning: boolean
  /** How many times it has exited. */
  readonly ends: number
  /** Its last output line before it exited, unless it has run stably since. */
  readonly lastWords?: string | undefined
}

/** `release` is the file with the version of the daemon that started the supervisor. */
export function supervisorPaths(
  folder: string,
): Record<'socket' | 'programs' | 'logs' | 'release', string> {
  const [socket, programs] = [join(folder, 'warden'), join(folder, 'programs.json')]
  return { socket, programs, logs: join(folder, 'logs'), release: join(folder, 'warden-release') }
}

/** Exchanges messages over the socket, which only root can reach. Returns the send function. */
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
        socket.destroy() // the peer died in the middle of a line
      }
    })
  socket.on('error', () => {})
  return (message) => {
    // Drop messages while the peer is not reading. The next one repeats the whole state.
    if (socket.writable && !socket.writableNeedDrain) socket.write(`${JSON.stringify(message)}\n`)
  }
}
