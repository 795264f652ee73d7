/**
 * The supervisor process (`kubernetes-warden`), which keeps the Kubernetes programs running and
 * outlives a daemon restart. They and all pods share one PID namespace, whose init process runs
 * under a guard. When the machine's lease expires or the supervisor dies, the kernel ends them all.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { createDeadlineRegion, spawnGuarded } from '@mycelium/endophyte'
import { embed } from '@mycelium/interface/embed'
import { pause } from '@mycelium/interface/system'
import type { Program } from '../core/setup.ts'
import { ProgramLog } from './program-log.ts'
import { type Order, type ProgramState, talk, supervisorPaths } from './supervisor-wire.ts'

/** Mounts stay shared with the daemon, which mounts volumes and enters pod network namespaces. */
const NAMESPACE = ['--pid', '--fork', '--kill-child', '--mount-proc', '--propagation', 'unchanged']
const INIT = ['sh', '-c', embed('./init.sh', import.meta.url)]

const RESTART_MS_MIN = 500
const RESTART_MS_MAX = 10_000
/** A program that has run this long counts as stable. */
const STABLE_MS = 15_000
/** How long to wait for killed programs. One may block on a volume until the daemon detaches it. */
const END_MS_MAX = 3_000

/** Runs the supervisor. Resolves when the deadline, an order or `ended` has ended everything. */
export async function runSupervisor(
  { folder, until }: { readonly folder: string; readonly until: number },
  ended: AbortSignal,
): Promise<void> {
  const paths = supervisorPaths(folder)
  const programs = JSON.parse(await readFile(paths.programs, 'utf8')) as readonly Program[]
  process.umask(0o022) // files given to pods must not be readable only by root
  const { fd, buffer } = createDeadlineRegion()
  const fence = await spawnGuarded({
    command: 'unshare',
    args: [...NAMESPACE, ...INIT],
    page: { fd, buffer: buffer.buffer as ArrayBuffer },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  fence.setDeadline(until)
  const over = new AbortController()
  const exited = fence.exited.then(() => over.abort())
  void pause(Infinity, AbortSignal.any([ended, over.signal])).then(() => fence.kill())
  await Promise.race([once(fence.guard.stdout ?? fence.guard, 'data'), exited])
  const kept = programs.map((one) => new SupervisedProgram(one, fence.pid, paths.logs, over.signal))
  const server = createServer((socket) => {
    const say = talk<Order, readonly ProgramState[]>(socket.unref(), (order) => {
      if (order.until !== undefined) fence.setDeadline(order.until)
      if (order.isEnd) fence.kill()
      if (order.isApiReady) for (const one of kept) one.start()
      say(kept.map(({ state }) => state))
    })
  })
  await rm(paths.socket, { force: true })
  await once(server.listen(paths.socket), 'listening')
  for (const one of kept) if (!one.program.needsApi) one.start()
  await exited
  const gone = new AbortController()
  void Promise.all(kept.map(({ ended }) => ended)).then(() => gone.abort())
  await pause(END_MS_MAX, gone.signal)
  server.close()
}

class SupervisedProgram {
  readonly program: Program
  ended: Promise<void> | undefined
  readonly #namespaces: string
  readonly #log: ProgramLog
  readonly #signal: AbortSignal
  #startedAt: number | undefined
  #ends = 0
  #lastWords: string | undefined

  /** @param pid - the process that created the namespaces */
  constructor(program: Program, pid: number, logs: string, signal: AbortSignal) {
    this.program = program
    this.#namespaces = `/proc/${pid}/ns`
    this.#log = new ProgramLog(logs, program.name)
    this.#signal = signal
  }

  get state(): ProgramState {
    const isRunning = this.#startedAt !== undefined
    const lastWords = this.#isStable() ? undefined : this.#lastWords
    return { name: this.program.name, isRunning, ends: this.#ends, lastWords }
  }

  start(): void {
    this.ended ??= this.#keep()
  }

  #isStable(): boolean {
    return performance.now() - (this.#startedAt ?? Infinity) > STABLE_MS
  }

  async #keep(): Promise<void> {
    for (let ms = RESTART_MS_MIN; !this.#signal.aborted; await pause(ms, this.#signal)) {
      this.#startedAt = performance.now()
      await this.#run()
      ms = this.#isStable() ? RESTART_MS_MIN : Math.min(2 * ms, RESTART_MS_MAX)
      this.#startedAt = undefined
      this.#ends++
      this.#lastWords = this.#log.lastLine
    }
  }

  /**
   * Runs the program once. It is not a child of the guard, because pods would then inherit the
   * guard's ban on gaining privileges.
   */
  async #run(): Promise<void> {
    const into = [`--pid=${this.#namespaces}/pid_for_children`, `--mount=${this.#namespaces}/mnt`]
    const { command, args } = this.program
    const child = spawn('nsenter', [...into, '--', command, ...args], {
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    const write = (bytes: Buffer): void => this.#log.write(bytes)
    for (const stream of [child.stdout, child.stderr]) stream.on('data', write)
    await once(child, 'exit').catch((error: unknown) => write(Buffer.from(`${String(error)}\n`)))
    // Wait briefly for its last output, but not forever: its children may keep the pipes open.
    const closed = new AbortController()
    child.once('close', () => closed.abort())
    if (!child.stderr.closed) await pause(RESTART_MS_MIN, closed.signal)
  }
}
