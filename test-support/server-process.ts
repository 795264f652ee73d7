/** Helpers that run a server process for the duration of a test. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'

/** Collects what must be undone at the end of a test, as an `AsyncDisposableStack` does. */
export interface Stack {
  defer(undo: () => void | PromiseLike<void>): void
}

export function scratch(stack: Stack): string {
  const folder = mkdtempSync(join(tmpdir(), 'places-'))
  stack.defer(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

interface ServerInit {
  readonly command: readonly string[]
  readonly folder: string
  readonly env?: Readonly<Record<string, string>>
  /** Throws until the server is ready. */
  readonly probe: () => unknown
}

/**
 * Starts a single-process server that inherits no environment variables and exits with this
 * process.
 */
export async function startServer(stack: Stack, init: ServerInit): Promise<void> {
  const env = { PATH: '/usr/bin:/bin', HOME: init.folder, TMPDIR: init.folder, ...init.env }
  const args = ['--pdeathsig', 'KILL', ...init.command]
  const child = spawn('setpriv', args, { cwd: init.folder, env })
  const ended = once(child, 'exit')
  stack.defer(async () => {
    child.kill('SIGKILL')
    await ended
  })
  let said = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (part) => (said = `${said}${part}`.slice(-2_000)))
  }
  // This does without vitest, because the programs of end-to-end tests also start servers.
  for (const end = Date.now() + 60_000; ; await setTimeout(100)) {
    try {
      await init.probe()
      return
    } catch (cause) {
      if (Date.now() > end)
        throw new Error(`${init.command.join(' ')} does not serve:\n${said}`, { cause })
    }
  }
}
