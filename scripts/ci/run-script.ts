/** Runs scripts of package.json, and ends all their processes if this process is ended. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync } from 'node:fs'
import type { Readable } from 'node:stream'
import { root } from '../../test-support/system.ts'

export interface Script {
  readonly script: string
  readonly args: readonly string[]
  readonly env: NodeJS.ProcessEnv
  /** The time limit, which only turns a hang into a failure. */
  readonly timeoutMs: number
  /** The file to which its output is appended while it runs. */
  readonly log: string
}

export interface Ended {
  /** It is null if a signal ended the script. */
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

/** How long the output is read after the exit, in case a leftover process keeps a pipe open. */
const OUTPUT_MS_MAX = 10_000

/** Functions that kill the running scripts. */
const underWay = new Set<() => void>()

function endAll(exitCode: number): never {
  for (const end of underWay) end()
  process.exit(exitCode)
}
process.on('SIGHUP', () => endAll(129))
process.on('SIGINT', () => endAll(130))
process.on('SIGTERM', () => endAll(143))
process.stdout.on('error', () => endAll(1)) // The reader of the output is gone.

export async function runScript({ script, args, env, timeoutMs, log }: Script): Promise<Ended> {
  // The script gets its own process group, so that `end` reaches all of it.
  const child = spawn(process.execPath, ['--run', script, '--', ...args], {
    cwd: root,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...env },
  })
  const output = { stdout: '', stderr: '' }
  const collect = (stream: Readable, name: keyof typeof output): void => {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output[name] += text
      appendFileSync(log, text)
    })
  }
  collect(child.stdout, 'stdout')
  collect(child.stderr, 'stderr')
  const end = (): void => {
    if (child.pid !== undefined) process.kill(-child.pid, 'SIGTERM')
  }
  underWay.add(end)
  const timeout = setTimeout(() => {
    output.stderr += `\n${script} was ended after ${Math.round(timeoutMs / 60_000)} minutes\n`
    end()
  }, timeoutMs)
  const closed = once(child, 'close')
  const [code] = (await once(child, 'exit')) as [number | null]
  clearTimeout(timeout)
  underWay.delete(end)
  const stopReading = setTimeout(() => {
    child.stdout.destroy()
    child.stderr.destroy()
  }, OUTPUT_MS_MAX)
  await closed
  clearTimeout(stopReading)
  return { code, ...output }
}
