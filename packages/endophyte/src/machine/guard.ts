/**
 * Starts a program under the guard, a native process that kills or pauses it at a deadline, and
 * kills it when this process dies. The two communicate through a page of shared memory.
 */
import { spawn } from 'node:child_process'
import type { ChildProcess, StdioOptions } from 'node:child_process'
import { accessSync, constants, readFileSync, readdirSync } from 'node:fs'
import { isIPv4, isIPv6 } from 'node:net'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { getSystemErrorName } from 'node:util'
import { checkRealRange, type MonotonicMs } from '@mycelium/interface'
import { ipv4Bytes } from '@mycelium/interface/ipv4'
import { LEASE_TTL_MS_MAX } from '@mycelium/lease/core'
import { createRegion, type Region } from '@mycelium/ram'
import { GuardMissingError, GuardStartError } from '../errors.ts'
import { pinOnFirstUse } from '../pinned-file.ts'
import { packageRoot } from '../prebuilds.ts'

/** Memory shared with the guard. It starts as zeroes, and serves only one guard. */
export interface DeadlinePage {
  readonly fd: number
  /** The mapping itself. Unmap it after the guarded process has ended. */
  readonly buffer: ArrayBuffer
}

const GUARD_NAME = 'mycelium-guard'
const DEADLINE_PAGE_BYTES = 4096
/**
 * The size of the region, which is the largest page size of any supported machine. Untouched parts
 * take no memory.
 */
const DEADLINE_REGION_BYTES = 65_536
/** "MYCGUARD". The layout is that of native/src/guard/deadline_page.h. */
const MAGIC = 0x445241554743594dn
const VERSION = 1n
const RELEASE_OFFSET = 128
const RELEASE_BYTES_MAX = 1024
const WILL_OFFSET = 1152
const WILL_BYTES_MAX = 1280
const HEIRS_OFFSET = 2432
const HEIRS_MAX = 16
/** The size of a recipient: IPv6 address, port in network order, and two bytes of padding. */
const HEIR_BYTES = 20
const NS_PER_MS = 1_000_000
/** How often to check whether a program whose guard was killed has exited. */
const GONE_POLL_MS = 5

/** Indices of the 64-bit words. */
const WORD = {
  magic: 0,
  version: 1,
  deadlineNs: 2,
  guardPid: 3,
  childPid: 4,
  state: 5,
  reason: 6,
  status: 7,
  armedNs: 8,
  diedAtNs: 9,
  isLocked: 10,
  releaseBytes: 11,
  willBytes: 12,
  heirs: 13,
  isAnnounced: 14,
  pauseLeadNs: 15,
} as const

const STATE_STARTING = 0n
const STATE_FAILED = 3n
const STATE_PAUSED = 4n
const REASONS = ['unknown', 'exit', 'deadline', 'host-died', 'signal', 'bad-deadline'] as const

/** A TCP address. */
export interface SocketPlace {
  /** The IP address. */
  readonly host: string
  readonly port: number
}

/** The options of {@link spawnGuarded}. */
export interface GuardedInit {
  readonly command: string
  readonly args: readonly string[]
  readonly page: DeadlinePage
  readonly env?: NodeJS.ProcessEnv
  readonly cwd?: string
  /**
   * As for `spawn`; entry n becomes descriptor n of the program.
   *
   * @default ['ignore', 'inherit', 'inherit']
   */
  readonly stdio?: readonly Exclude<StdioOptions, string>[number][]
  /** The program runs as this user, with no supplementary group but `group`. Needs root. */
  readonly user?: { readonly uid: number; readonly gid: number; readonly group?: number }
  /** The lease server's socket, for {@link GuardedProcess.setReleaseMessage}. */
  readonly releasePath?: string
  /**
   * Stops the program with SIGSTOP this long before its deadline. If all its threads have stopped
   * by the deadline, it is not killed, and goes on once the deadline is further away than this. If
   * anything else continues it, it is killed with the reason `deadline`.
   * @default 0, which never pauses it
   */
  readonly pauseLeadMs?: number
  /** @default the one that ships with this package */
  readonly guardPath?: string
}

/** How a guarded program ended. */
export interface GuardedExit {
  /** The program's exit code. */
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
  /** Why it ended. `unknown` means that the guard itself was killed, e.g. by the kernel's timer. */
  readonly reason: (typeof REASONS)[number]
}

/** A program that is killed at its deadline, or when this process dies. */
export interface GuardedProcess {
  /** The process id of the program itself, not of the guard. */
  readonly pid: number
  readonly guardPid: number
  /** The guard; its standard streams are the program's. */
  readonly guard: ChildProcess
  /** True if the guard's memory cannot be swapped out. False where RLIMIT_MEMLOCK forbids that. */
  readonly isLocked: boolean
  /** True while the guard keeps the program stopped. See {@link GuardedInit.pauseLeadMs}. */
  readonly isPaused: boolean
  /** The deadline for which the kernel's timer is armed. Undefined without one, or in a pause. */
  readonly armedUntil: MonotonicMs | undefined
  /**
   * Sets the time (CLOCK_BOOTTIME) by which the program is killed. Without a deadline it runs
   * indefinitely, so set one before it may act. Deadlines only grow: an earlier one is ignored. One
   * that is more than 120 s ahead makes the guard kill at once. This is a single synchronous store
   * into shared memory.
   */
  setDeadline(at: MonotonicMs): void
  /**
   * Sets the message that the guard sends to `releasePath` if the program is reaped before its
   * deadline, whichever process died first (see `HeldLease.releaseMessage`). Undefined clears it.
   * Clear it before ending a program that no other host should take over.
   *
   * @throws {RangeError} if it exceeds 1,024 bytes
   */
  setReleaseMessage(message: Uint8Array | undefined): void
  /**
   * Sets a message (`will`) that the guard sends to remote recipients (`heirs`) whenever it sends
   * the release message. Each gets it over its own TCP connection, within a second or not at all.
   *
   * @throws {RangeError} for more than 1,280 bytes or 16 recipients, or an invalid IP address
   */
  setWill(will: Uint8Array | undefined, heirs: readonly SocketPlace[]): void
  /** Makes the guard kill the program with SIGKILL. Idempotent. */
  kill(): void
  /** Resolves when the program is dead and can execute nothing more. Never rejects. */
  readonly exited: Promise<GuardedExit>
}

/**
 * Returns the path of the guard executable that ships with this package.
 *
 * @param root - the directory that contains `prebuilds/`. The default is that of this package.
 * @throws {GuardMissingError}
 */
export function findGuard(root: string = packageRoot()): string {
  const path = join(root, `prebuilds/linux-${process.arch}/${GUARD_NAME}`)
  try {
    accessSync(path, constants.X_OK)
  } catch (cause) {
    throw new GuardMissingError([path], `${process.platform}-${process.arch}`, { cause })
  }
  return path
}

export const pinnedGuard: () => string = pinOnFirstUse(() => findGuard())

/**
 * Starts a program under a guard, and resolves when it runs. Call it from the main thread, because
 * the guard treats the end of the calling thread as the death of the host process.
 *
 * @throws {GuardMissingError} as a rejection
 * @throws {GuardStartError} as a rejection, if the program is missing or not executable
 * @throws {RangeError} as a rejection, if the page is too small or `pauseLeadMs` is negative
 */
export async function spawnGuarded(init: GuardedInit): Promise<GuardedProcess> {
  const words = preparePage(init)
  const stdio = init.stdio ?? ['ignore', 'inherit', 'inherit']
  const deadlineFd = stdio.length
  const readyFd = deadlineFd + 1
  const args = ['--deadline-fd', `${deadlineFd}`, '--ready-fd', `${readyFd}`]
  args.push('--host-pid', `${process.pid}`)
  if (init.user !== undefined) args.push('--uid', `${init.user.uid}`, '--gid', `${init.user.gid}`)
  if (init.user?.group !== undefined) args.push('--group', `${init.user.group}`)
  if (init.releasePath !== undefined) args.push('--release-path', init.releasePath)
  for (const [fd, entry] of stdio.entries()) {
    if (fd > 2 && entry !== 'ignore') args.push('--keep-fd', `${fd}`)
  }
  const guardPath = init.guardPath ?? pinnedGuard()
  const guard = spawn(guardPath, [...args, '--', init.command, ...init.args], {
    argv0: GUARD_NAME,
    stdio: [...stdio, init.page.fd, 'pipe'],
    ...(init.env === undefined ? {} : { env: init.env }),
    ...(init.cwd === undefined ? {} : { cwd: init.cwd }),
  })
  const exited = new Promise<GuardedExit>((resolve) => {
    guard.once('exit', (code, signal) => {
      const reason = REASONS[Number(load(words, WORD.reason))] ?? 'unknown'
      const exit = { code, signal, reason }
      const isReaped = load(words, WORD.diedAtNs) !== 0n
      if (isReaped) resolve(exit)
      else untilGone(Number(load(words, WORD.childPid)), () => resolve(exit))
    })
  })
  await untilReady(guard, guard.stdio[readyFd] as Readable, words)
  return new SpawnedProcess(guard, init.page.buffer, words, exited)
}

/** Creates the shared memory for one {@link DeadlinePage}. */
export function createDeadlineRegion(): Region {
  return createRegion({ bytes: DEADLINE_REGION_BYTES, name: 'mycelium-deadline' })
}

/** Reads a word. Returns 0 if the page was unmapped too early, instead of crashing this process. */
function load(words: BigUint64Array, index: number): bigint {
  return words.length === 0 ? 0n : Atomics.load(words, index)
}

function preparePage({ page: { buffer }, pauseLeadMs = 0 }: GuardedInit): BigUint64Array {
  checkRealRange('pauseLeadMs', pauseLeadMs, [0, LEASE_TTL_MS_MAX])
  if (buffer.byteLength < DEADLINE_PAGE_BYTES) {
    const bytes = buffer.byteLength
    throw new RangeError(`page must have at least ${DEADLINE_PAGE_BYTES} bytes, got ${bytes}`)
  }
  new Uint8Array(buffer, 0, DEADLINE_PAGE_BYTES).fill(0)
  const words = new BigUint64Array(buffer, 0, DEADLINE_PAGE_BYTES / 8)
  Atomics.store(words, WORD.version, VERSION)
  Atomics.store(words, WORD.isAnnounced, 1n)
  Atomics.store(words, WORD.pauseLeadNs, BigInt(Math.ceil(pauseLeadMs * NS_PER_MS)))
  Atomics.store(words, WORD.magic, MAGIC)
  return words
}

/**
 * Polls until a program whose guard was killed has exited. The kernel kills the program a moment
 * after the guard, and it must not be reported as dead before then.
 */
function untilGone(pid: number, callback: () => void): void {
  if (isGone(pid)) callback()
  else setTimeout(() => untilGone(pid, callback), GONE_POLL_MS)
}

/** A zombie counts as gone once all of its other threads have ended. */
function isGone(pid: number): boolean {
  if (pid === 0) return true // it was never started
  try {
    const line = readFileSync(`/proc/${pid}/stat`, 'latin1')
    const state = line.charAt(line.lastIndexOf(')') + 2)
    return state === 'Z' && readdirSync(`/proc/${pid}/task`).length === 1
  } catch {
    return true
  }
}

/** Waits for the byte that the guard sends once the program runs. On failure the guard exits. */
function untilReady(guard: ChildProcess, ready: Readable, words: BigUint64Array): Promise<void> {
  return new Promise((resolve, reject) => {
    guard.once('error', (cause) => reject(new GuardStartError('it does not run', { cause })))
    ready.once('data', () => resolve())
    ready.once('error', () => undefined) // 'exit' follows
    guard.once('exit', (code, signal) => {
      const state = load(words, WORD.state)
      const errno = Number(load(words, WORD.status))
      if (state === STATE_FAILED) reject(new GuardStartError(getSystemErrorName(-errno)))
      else if (state === STATE_STARTING) {
        reject(new GuardStartError(`it ended with ${code ?? signal}`))
      } else resolve() // the program ran and exited before the byte was read
    })
  })
}

class SpawnedProcess implements GuardedProcess {
  readonly guard: ChildProcess
  readonly guardPid: number
  readonly pid: number
  readonly exited: Promise<GuardedExit>
  readonly #buffer: ArrayBuffer
  readonly #words: BigUint64Array

  constructor(
    guard: ChildProcess,
    buffer: ArrayBuffer,
    words: BigUint64Array,
    exited: Promise<GuardedExit>,
  ) {
    this.guard = guard
    this.exited = exited
    this.#buffer = buffer
    this.#words = words
    this.guardPid = Number(load(words, WORD.guardPid))
    this.pid = Number(load(words, WORD.childPid))
  }

  get isLocked(): boolean {
    return load(this.#words, WORD.isLocked) === 1n
  }

  get isPaused(): boolean {
    return this.guard.signalCode === null && load(this.#words, WORD.state) === STATE_PAUSED
  }

  get armedUntil(): MonotonicMs | undefined {
    const armedNs = load(this.#words, WORD.armedNs)
    return armedNs === 0n ? undefined : Number(armedNs) / NS_PER_MS
  }

  setDeadline(at: MonotonicMs): void {
    if (!Number.isFinite(at) || at <= 0) throw new RangeError(`at must be a time, got ${at}`)
    const deadlineNs = BigInt(Math.floor(at * NS_PER_MS))
    const earlierNs = load(this.#words, WORD.deadlineNs)
    if (this.#words.length === 0 || deadlineNs <= earlierNs) return
    Atomics.store(this.#words, WORD.deadlineNs, deadlineNs)
    // The guard sleeps until its first deadline.
    if (earlierNs === 0n) this.guard.kill('SIGURG')
  }

  setReleaseMessage(message: Uint8Array | undefined): void {
    const length = message?.length ?? 0
    if (length > RELEASE_BYTES_MAX) {
      throw new RangeError(`message must have at most ${RELEASE_BYTES_MAX} bytes, got ${length}`)
    }
    if (this.#words.length === 0) return
    // The length is stored last, so that the guard never sees a partial message.
    Atomics.store(this.#words, WORD.releaseBytes, 0n)
    if (message === undefined) return
    new Uint8Array(this.#buffer, RELEASE_OFFSET, length).set(message)
    Atomics.store(this.#words, WORD.releaseBytes, BigInt(length))
  }

  setWill(will: Uint8Array | undefined, heirs: readonly SocketPlace[]): void {
    const length = will?.length ?? 0
    if (length > WILL_BYTES_MAX || heirs.length > HEIRS_MAX) {
      const sizes = `${length} bytes for ${heirs.length} recipients`
      throw new RangeError(`the lease release is too large: ${sizes}`)
    }
    const places = heirs.map(encodeHeir)
    if (this.#words.length === 0) return
    Atomics.store(this.#words, WORD.willBytes, 0n)
    if (will === undefined) return
    new Uint8Array(this.#buffer, WILL_OFFSET, length).set(will)
    new Uint8Array(this.#buffer, HEIRS_OFFSET, HEIR_BYTES * places.length).set(places.flat())
    Atomics.store(this.#words, WORD.heirs, BigInt(places.length))
    Atomics.store(this.#words, WORD.willBytes, BigInt(length))
  }

  kill(): void {
    this.guard.kill('SIGTERM')
  }
}

function encodeHeir({ host, port }: SocketPlace): readonly number[] {
  return [...encodeAddress(host), port >> 8, port & 0xff, 0, 0]
}

/** Encodes an address in 16 bytes. IPv4 is mapped into IPv6 (RFC 4291, 2.5.5.2). */
function encodeAddress(host: string): readonly number[] {
  if (isIPv4(host)) return [...new Array<number>(10).fill(0), 0xff, 0xff, ...ipv4Bytes(host)]
  // A zone, as in fe80::1%eth0, does not fit into 16 bytes.
  if (!isIPv6(host) || host.includes('%')) throw new RangeError(`${host} is not an IP address`)
  // URL normalises the address, which removes any dotted IPv4 part.
  const [left = '', right] = new URL(`http://[${host}]`).hostname.slice(1, -1).split('::')
  const groups = (text: string): string[] => (text === '' ? [] : text.split(':'))
  const [first, last] = [groups(left), groups(right ?? '')]
  const zeros = new Array<string>(8 - first.length - last.length).fill('0')
  return [...first, ...zeros, ...last].flatMap((group) => {
    const value = Number.parseInt(group, 16)
    return [value >> 8, value & 0xff]
  })
}
