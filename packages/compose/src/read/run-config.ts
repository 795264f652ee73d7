/** Runs Compose on this machine, within limits on its time, memory and output. */
import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { EXPANDED_LENGTH_MAX } from '../core/read/expansion.ts'

export interface ConfigLimits {
  readonly timeoutMs: number
  readonly memoryMebibytes: number
  readonly outputBytes: number
}

/** `compose config` normally takes a tenth of a second and 50 MiB. */
const LIMITS: ConfigLimits = {
  timeoutMs: 120_000,
  memoryMebibytes: 512,
  outputBytes: EXPANDED_LENGTH_MAX,
}
/** Memory is polled, because a resource limit would also count the stacks of idle threads. */
const MEMORY_POLL_INTERVAL_MS = 50

export interface ConfigRun {
  readonly stdout: string
  readonly stderr: string
  /** How Compose ended. It is empty after a success. */
  readonly failure: string
  /** The limit at which Compose was killed, in words. */
  readonly exceeded: string | undefined
}

interface ConfigPlace {
  readonly cwd: string
  readonly env: Readonly<Record<string, string>>
  readonly signal: AbortSignal | undefined
}

/** Runs a command to its end. It rejects only with the reason of the signal. */
export async function runConfig(
  [program = '', ...args]: readonly string[],
  place: ConfigPlace,
  { timeoutMs, memoryMebibytes, outputBytes }: ConfigLimits = LIMITS,
): Promise<ConfigRun> {
  // Compose catches SIGTERM, and goes on loading the files.
  const killSignal = 'SIGKILL' as const
  const options = { ...place, killSignal, timeout: timeoutMs, maxBuffer: outputBytes }
  const run = await new Promise<ConfigRun>((resolve) => {
    let exceeded: string | undefined
    const child = execFile(program, args, options, (error, stdout, stderr) => {
      clearInterval(poll)
      if (error?.code === 'ERR_CHILD_PROCESS_STDIO_MAXBUFFER')
        exceeded ??= `${outputBytes} bytes of output`
      else if (error?.killed) exceeded ??= `${timeoutMs / 1_000} s`
      const failure = error ? `Compose ended with ${error.code ?? error.signal}` : ''
      resolve({ stdout, stderr, failure, exceeded })
    })
    child.stdin?.end()
    const poll = setInterval(() => {
      void residentMebibytesOf(child.pid).then((mebibytes) => {
        if (mebibytes <= memoryMebibytes) return
        exceeded ??= `${memoryMebibytes} MiB of memory`
        child.kill(killSignal)
      })
    }, MEMORY_POLL_INTERVAL_MS)
  }).catch((error: unknown): ConfigRun => {
    if ((error as NodeJS.ErrnoException).code !== 'E2BIG') throw error
    const exceeded = "the space that this system has for a program's variables"
    return { stdout: '', stderr: '', failure: 'Compose cannot start', exceeded }
  })
  place.signal?.throwIfAborted()
  return run
}

/** Returns 0 for a process that has ended. */
async function residentMebibytesOf(pid: number | undefined): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '')
  return Number(/^VmRSS:\s*(\d+) kB/m.exec(status)?.[1] ?? 0) / 1_024
}
