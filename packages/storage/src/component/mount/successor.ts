/** Passes the connections of a mount to a relay of another release, without ending them. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { Socket } from 'node:net'
import { json } from 'node:stream/consumers'
import { finished } from 'node:stream/promises'
import { promisify } from 'node:util'
import { pause } from '@mycelium/interface/system'
import type { NbdSession } from '@mycelium/nbd'
import * as z from 'zod'

const ANSWER_MS_MAX = 45_000
/** The least time between two questions, each of which starts a program. */
const AGAIN_MS = 2_000
/** The descriptor of a successor's first connection. */
const FIRST_FD = 3

/** Relays of different releases exchange these, so they may only gain optional fields. */
const program = z.object({ version: z.string(), words: z.array(z.string()).min(1) })
const handedOver = z.array(
  z.object({
    exportName: z.string(),
    isStructured: z.boolean(),
    hasAllocation: z.boolean(),
    received: z.base64(),
  }),
)

/** Returns the command line that starts this program. */
export function ownWords(): string[] {
  return [process.execPath, ...process.execArgv, process.argv[1] ?? '']
}

/**
 * Finds the program that should replace this relay. It asks the installed program rather than the
 * daemon, because a relay of root must not run what another user names.
 */
export class SuccessorWatch {
  readonly #release: string | undefined
  readonly #question: readonly string[]
  #daemonVersion: string | undefined
  /** Aborts when the relay has attached to a daemon of another version. */
  #due = new AbortController()

  /** @param question - the command that prints the program which a new mount would run */
  constructor(release: string | undefined, question: readonly string[] = []) {
    this.#release = release
    this.#question = question
  }

  attached(daemonVersion: string | undefined): void {
    this.#daemonVersion = daemonVersion
    if (daemonVersion !== undefined && daemonVersion !== this.#release) this.#due.abort()
  }

  /**
   * Resolves with the command line of a program of the daemon's version, or with nothing once
   * `signal` aborts. A release that is only being tried is not found. If it passes, its daemon
   * starts once more, and so the relay attaches again.
   */
  async next(signal: AbortSignal): Promise<readonly string[] | undefined> {
    const [path, ...args] = this.#question
    for (; ; await pause(AGAIN_MS, signal)) {
      await pause(Infinity, AbortSignal.any([signal, this.#due.signal]))
      if (signal.aborted) return undefined
      this.#due = new AbortController()
      if (path === undefined) continue
      try {
        const { stdout } = await promisify(execFile)(path, args, { signal, timeout: ANSWER_MS_MAX })
        const { version, words } = program.parse(JSON.parse(stdout))
        if (version === this.#daemonVersion && version !== this.#release) return words
      } catch (error) {
        process.stderr.write(`no new relay was found: ${String(error)}\n`)
      }
    }
  }
}

/** Starts the successor. If it cannot be started, this rejects, and the connections stay open. */
export async function handOver(
  [path = '', ...args]: readonly string[],
  sessions: readonly NbdSession[],
): Promise<void> {
  const child = spawn(path, [...args, '--inherits'], {
    cwd: '/',
    detached: true,
    stdio: ['pipe', 'inherit', 'inherit', ...sessions.map(({ stream }) => stream)],
  })
  if (child.pid === undefined) await once(child, 'spawn')
  // This is in the same turn of the event loop as the spawn, so each byte has one reader.
  const states = sessions.map(({ stream, received, ...agreement }) => {
    const parts = [received]
    while (stream.readableLength > 0) parts.push(stream.read() as Buffer)
    stream.destroy()
    return { ...agreement, received: Buffer.concat(parts).toString('base64') }
  })
  child.unref()
  if (child.stdin) await finished(child.stdin.end(JSON.stringify(states)), { readable: false })
}

/** Returns the connections that the predecessor has passed to this process. */
export async function inheritSessions(): Promise<NbdSession[]> {
  return handedOver.parse(await json(process.stdin)).map(({ received, ...agreement }, index) => ({
    ...agreement,
    stream: new Socket({ fd: FIRST_FD + index, allowHalfOpen: true }),
    received: Buffer.from(received, 'base64'),
  }))
}
