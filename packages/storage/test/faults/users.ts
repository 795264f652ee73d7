/** The volume's workloads: fio on one part, and ext4 with files and a database on another. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import type { Workload } from './container.ts'
import { kill, makeExt4, NODE, ROOT, run, until, withMounted } from './tools.ts'

const MIB = 2 ** 20
const FILE_SYSTEM_BYTES = 32 * MIB
/** Each round of fio writes the next of these areas, so that earlier ones can be verified. */
const AREAS = 16
const AREA_BYTES = MIB
/** The workloads use nothing beyond this offset. */
export const USED_BYTES: number = FILE_SYSTEM_BYTES + AREAS * AREA_BYTES

/** What the workloads were told is durable. */
export interface Durable {
  /** The rounds of fio. */
  rounds: number
  /** The steps in the file system. */
  steps: number
}

export const fioOn = (uri: string): string[] => [
  ...'fio --thread --ioengine=nbd --iodepth=16 --verify=pattern --verify_fatal=1'.split(' '),
  ...['--verify_state_save=0', `--uri=${uri}`],
]

/** Each block holds its offset and the round, so that a stale block fails verification. */
const jobOf = (round: number): string[] => [
  `--name=round${round}`,
  `--offset=${FILE_SYSTEM_BYTES + (round % AREAS) * AREA_BYTES}`,
  `--size=${AREA_BYTES}`,
  `--bs=${4 << (round % 4)}k`,
  '--rw=randwrite',
  `--verify_pattern=%o"round${round}"`,
]

/** One run of the workloads, from a cold start that verifies everything until they crash. */
export class Users {
  readonly durable: Durable
  /** The last step that was found at the start. */
  foundSteps = 0
  /** Called when `durable` has grown. */
  onDurable: (() => void) | undefined
  readonly #uri: string
  readonly #hasFio: boolean
  readonly #stores: readonly Workload[]
  readonly #isNew: boolean
  readonly #folder = mkdtempSync(join(ROOT, 'users-'))
  readonly #crashed = new AbortController()
  readonly #work: Promise<void>[] = []
  #mayFail = false
  #fuse: ChildProcess | undefined
  #guest: ChildProcess | undefined

  /** @param durable - what must be found on the volume; absent for a new volume */
  constructor(uri: string, workloads: readonly Workload[], durable?: Durable) {
    this.#uri = uri
    this.#hasFio = workloads.includes('fio')
    this.#stores = workloads.filter((name) => name !== 'fio')
    this.#isNew = durable === undefined
    this.durable = { rounds: 0, steps: 0, ...durable }
  }

  /** Resolves when all durable data is verified. Later errors are unhandled, and end the rig. */
  async start(): Promise<void> {
    await Promise.all([this.#startFio(), this.#startGuest()])
  }

  /** Waits until each workload has made more data durable. */
  async progress(): Promise<void> {
    const before = { ...this.durable }
    if (this.#hasFio) await until(() => this.durable.rounds > before.rounds)
    if (this.#guest) await until(() => this.durable.steps >= before.steps + 3)
  }

  /**
   * Allows errors, because the owner is about to fail. Resolves when each workload has failed or
   * crashed.
   */
  async expectErrors(): Promise<void> {
    this.#mayFail = true
    await Promise.all(this.#work)
  }

  /**
   * Crashes the workloads. The disk goes first, so that the file system cannot shut down cleanly.
   */
  async crash(): Promise<void> {
    const ended = this.expectErrors()
    this.#crashed.abort()
    await kill(this.#fuse)
    await kill(this.#guest)
    await ended
    if (this.#fuse) await run(['umount', '--lazy', join(this.#folder, 'fuse')])
  }

  #watch(work: Promise<void>): void {
    this.#work.push(
      work.catch((error: unknown) => {
        if (!this.#mayFail) throw error
      }),
    )
  }

  async #startFio(): Promise<void> {
    if (!this.#hasFio) return
    const { rounds } = this.durable
    const kept = Array.from({ length: Math.min(rounds, AREAS - 2) }, (_, back) =>
      jobOf(rounds - back),
    )
    if (rounds > 0) await run([...fioOn(this.#uri), '--verify_only', ...kept.flat()])
    this.#watch(this.#runFio())
  }

  async #runFio(): Promise<void> {
    const { signal } = this.#crashed
    // At full speed, fio would spend most of its time starting, and faults would hit no write.
    const options = ['--rate=,4m', '--end_fsync=1']
    while (!signal.aborted) {
      await run([...fioOn(this.#uri), ...options, ...jobOf(this.durable.rounds + 1)], signal)
      this.durable.rounds++
      this.onDurable?.()
    }
  }

  async #startGuest(): Promise<void> {
    if (this.#stores.length === 0) return
    const at = (name: string): string => join(this.#folder, name)
    for (const name of ['fuse', 'files']) mkdirSync(at(name))
    const file = at('fuse/nbd')
    const fuse = (this.#fuse = spawn('nbdfuse', ['-P', at('pid'), file, this.#uri], {
      stdio: 'ignore',
    }))
    await until(() => existsSync(at('pid')) || fuse.exitCode !== null)
    assert.equal(fuse.exitCode, null, 'nbdfuse has ended')
    if (this.#isNew) await makeExt4(file, FILE_SYSTEM_BYTES)
    else {
      await run(['e2fsck', '-p', '-E', 'journal_only', file])
      await run(['e2fsck', '-fn', file])
    }
    const [program, ...args] = [
      ...withMounted(file, at('files')),
      ...NODE,
      join(import.meta.dirname, 'programs/guest.ts'),
    ]
    const guest = (this.#guest = spawn(program, [
      ...args,
      at('files'),
      `${this.durable.steps}`,
      ...this.#stores,
    ]))
    const lines = createInterface(guest.stdout).on('line', (line) => {
      this.durable.steps = Number(line)
      this.onDurable?.()
    })
    this.#watch(
      Promise.all([text(guest.stderr), once(guest, 'close')]).then(([why]) =>
        assert.fail(`the guest ended: ${why}`),
      ),
    )
    this.foundSteps = Number((await once(lines, 'line'))[0])
  }
}
