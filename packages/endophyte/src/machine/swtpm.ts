/** Runs swtpm as the TPM 2.0 of one machine. `native/src/tpm` has the library that it loads. */
import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { AbortOptions } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { findProgram, unlessAborted } from '@mycelium/interface/system'
import { pathOf } from '../core/qemu/qemu-descriptors.ts'
import { QemuStartError } from '../errors.ts'
import { createDeadlineRegion, type GuardedProcess, spawnGuarded } from './guard.ts'
import { prebuiltLibrary } from '../prebuilds.ts'
import { openNamelessFile } from '../qemu/nameless-file.ts'
import { qemuUser } from '../qemu/user.ts'
import { TPM_STATE_BYTES_MAX, type TpmStore } from './tpm-store.ts'

/** The numbers of swtpm's descriptors. `file` is its working copy of the state, in memory. */
const FD = { errors: 2, control: 3, host: 4, file: 5, library: 6 } as const
const ARGUMENTS = [
  ...['socket', '--tpm2', '--ctrl', `type=unixio,clientfd=${FD.control}`],
  ...['--tpmstate', `backend-uri=file://${pathOf(FD.file)}`],
]
const LENGTH_BYTES = 4
const NOTHING = new Uint8Array()
/** How much of swtpm's last complaints is kept for a message. */
const OUTPUT_CHARS_MAX = 300
/** `CMD_INIT` of swtpm's control channel, without flags. */
const INIT = Uint8Array.of(0, 0, 0, 2, 0, 0, 0, 0)
/** The time limit of a probe, which normally takes 0.05 s. */
const PROBE_MS_MAX = 60_000
const NOT_INSTALLED = 'swtpm is not installed (sudo apt-get install swtpm)'

const library = prebuiltLibrary('tpm_state')

export interface SwtpmDeps {
  /** The place of the state. Without one, the TPM is a scratch TPM. */
  readonly store?: TpmStore | undefined
  /** True if it starts from the store. Otherwise it is new, or QEMU loads a state into it. */
  readonly isBooting?: boolean
  /** Called once if the TPM ends before {@link Swtpm.stop}. The guest must then end too. */
  readonly failed: (reason: string) => void
}

/** One swtpm. It runs as QEMU's user, and under a guard, so that it cannot outlive this process. */
export class Swtpm implements AsyncDisposable {
  readonly #ending = new AbortController()
  #spawning: Promise<GuardedProcess> | undefined
  #control: Duplex | undefined
  #isLibraryLoaded = false
  #output = ''

  /** The control channel, which QEMU must inherit. Destroy it here afterwards. */
  get control(): Duplex {
    if (this.#control === undefined) throw new TypeError('swtpm is not started')
    return this.#control
  }

  /** Call it once. Rejects with `ERR_ENDOPHYTE_QEMU_START`, and with the errors of the store. */
  async start({ store, isBooting, failed }: SwtpmDeps): Promise<void> {
    const { signal } = this.#ending
    const initial = isBooting ? await store?.load({ signal }) : undefined
    signal.throwIfAborted()
    const { guard, exited } = await (this.#spawning = spawnSwtpm())
    const [errors, control, host] = guard.stdio.slice(FD.errors) as [Duplex, Duplex, Duplex]
    for (const socket of [errors, control, host]) socket.on('error', () => {}) // `exited` follows
    this.#control = control
    errors.on('data', (bytes: Buffer) => {
      this.#output = (this.#output + bytes.toString()).slice(-OUTPUT_CHARS_MAX)
    })
    const fail = (reason: string): void => {
      if (signal.aborted) return
      this.#ending.abort(new Error(reason))
      failed(reason)
    }
    const closed = new Promise((resolve) => errors.once('close', resolve))
    void Promise.all([exited, closed]).then(([{ code, signal: killer }]) =>
      fail(`swtpm has ended with ${killer ?? `exit code ${code}`}. ${this.complaints}`.trim()),
    )
    host.write(frame(initial ?? NOTHING))
    this.#serve(host, store).catch((error: unknown) => {
      // The exit of swtpm gives the reason for a broken socket.
      if (error !== host.errored) fail(`the TPM's state was not stored: ${messageOf(error)}`)
    })
  }

  /**
   * Call it once swtpm has answered on its control channel.
   * @throws {QemuStartError} nothing would store the state
   */
  checkLoaded(): void {
    if (this.#isLibraryLoaded) return
    const reason = 'swtpm does not load tpm_state.so'
    throw new QemuStartError({ reason, output: this.complaints })
  }

  /** The last errors that swtpm has printed, as one line. */
  get complaints(): string {
    const lines = this.#output.trim().split('\n')
    // swtpm formats its own file at each start. That file holds no state, so nothing is lost.
    return lines.filter((line) => !line.endsWith('as new linear NVRAM store')).join('; ')
  }

  /** Kills swtpm, and resolves when it is gone. Idempotent. */
  async stop(): Promise<void> {
    this.#ending.abort(new Error('the TPM was stopped'))
    const process = await this.#spawning?.catch(() => undefined) // `start` reports that
    process?.kill()
    await process?.exited
    for (const stream of process?.guard.stdio ?? []) stream?.destroy()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  /** Stores each state that the library sends. It sends one message at a time. */
  async #serve(host: Duplex, store: TpmStore | undefined): Promise<void> {
    let held: Buffer = Buffer.alloc(0)
    for await (const chunk of host as AsyncIterable<Buffer>) {
      held = Buffer.concat([held, chunk])
      // The greeting needs no answer, so a state may follow in the same chunk.
      if (!this.#isLibraryLoaded && held.length >= LENGTH_BYTES) {
        this.#isLibraryLoaded = true
        held = held.subarray(LENGTH_BYTES)
      }
      if (held.length < LENGTH_BYTES) continue
      const length = held.readUInt32BE()
      if (length > TPM_STATE_BYTES_MAX) throw new RangeError(`it has ${length} bytes`)
      if (held.length < LENGTH_BYTES + length) continue
      await store?.save(held.subarray(LENGTH_BYTES, LENGTH_BYTES + length), this.#ending)
      held = Buffer.alloc(0)
      host.write(frame(NOTHING))
    }
  }
}

async function spawnSwtpm(): Promise<GuardedProcess> {
  const command = findProgram('swtpm')
  if (command === undefined) throw new QemuStartError({ reason: NOT_INSTALLED, output: '' })
  await using file = await openNamelessFile()
  const page = createDeadlineRegion()
  const user = qemuUser('tcg')
  try {
    const guarded = await spawnGuarded({
      ...{ command, args: ARGUMENTS, cwd: '/', ...(user && { user }) },
      page: { fd: page.fd, buffer: page.buffer.buffer as ArrayBuffer },
      stdio: ['ignore', 'ignore', 'pipe', 'pipe', 'pipe', file.fd, library()],
      env: { LD_PRELOAD: pathOf(FD.library), MYCELIUM_TPM_SOCKET: `${FD.host}` },
    })
    void guarded.exited.then(() => page.close())
    return guarded
  } catch (error) {
    page.close()
    throw error
  }
}

function frame(bytes: Uint8Array): Buffer {
  const length = Buffer.alloc(LENGTH_BYTES)
  length.writeUInt32BE(bytes.length)
  return Buffer.concat([length, bytes])
}

/**
 * Starts a scratch TPM as a guest would, and returns why that fails, or undefined if it works.
 * Rejects only with the reason of `signal`.
 */
export async function whyNoTpm({ signal }: AbortOptions = {}): Promise<string | undefined> {
  if (findProgram('swtpm') === undefined) return NOT_INSTALLED
  const failure = new AbortController()
  const limits = [failure.signal, AbortSignal.timeout(PROBE_MS_MAX), ...(signal ? [signal] : [])]
  await using tpm = new Swtpm()
  try {
    await tpm.start({ failed: (reason) => failure.abort(new Error(reason)) })
    tpm.control.write(INIT)
    const [reply] = await unlessAborted(once(tpm.control, 'data'), AbortSignal.any(limits))
    // The other sockets may be read later in this turn.
    await nextTurn()
    if ((reply as Buffer).some(Boolean)) return `swtpm cannot start a TPM: ${tpm.complaints}`
    tpm.checkLoaded()
    return undefined
  } catch (error) {
    signal?.throwIfAborted()
    return messageOf(error)
  }
}
