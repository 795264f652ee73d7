/** The load that measures a leader failover and checks that no acknowledged write is lost. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from './contender.ts'
import type { FailoverReport, VerifyReport } from './orders.ts'
import { inParallel, isValueOf, PAUSE_MS, valueOf } from './steady-load.ts'

const CALLERS = 16

/**
 * After a random wait in this range, a caller sends another put, although the first may still
 * succeed. Otherwise all would wait for the dead leader, and the gap would measure the client's
 * timeout instead of the cluster's.
 */
const RESEND_MS = { min: 100, max: 200 } as const

/** How long the load continues after recovery, in case the cluster stalls again. */
const STEADY_MS = 1_000
const KILL_MS_MAX = 30_000
const RECOVERY_MS_MAX = 30_000

const VERIFY_CALLERS = 64
/** A failed read proves nothing, so it is retried for a few seconds. */
const READ_TRIES = 50
const READ_PAUSE_MS = 100

interface Acknowledgement {
  readonly sentMs: number
  readonly ackedMs: number
}

/** Puts a new key each time, so that every acknowledged write can be verified later. */
export class FailoverLoad {
  readonly #client: Client
  readonly #underway = new Set<Promise<void>>()
  #acknowledged: number[] = []
  #next = 0
  #killedMs: number | undefined

  constructor(client: Client) {
    this.#client = client
  }

  /** Kills a process while the load runs. */
  kill(pid: number): void {
    this.#killedMs = performance.now()
    process.kill(pid, 'SIGKILL')
  }

  /** Rejects if no kill comes, or if no put succeeds afterwards. */
  async run(): Promise<FailoverReport> {
    const acks: Acknowledgement[] = []
    this.#killedMs = undefined
    let isOver = false
    const callers = inParallel(CALLERS, async () => {
      while (!isOver) await this.#putWithTimeout(acks)
    })
    try {
      await until(() => this.#killedMs !== undefined, KILL_MS_MAX, 'no kill came')
      const killedMs = this.#killedMs ?? 0
      const isRecovered = (): boolean => acks.some(({ sentMs }) => sentMs > killedMs)
      await until(isRecovered, RECOVERY_MS_MAX, 'no put succeeded after the kill')
      await delay(STEADY_MS)
      return assess(acks, killedMs)
    } finally {
      isOver = true
      await callers
    }
  }

  /** Waits for all puts and reads them back. Rejects if a key cannot be read. */
  async verify(): Promise<VerifyReport> {
    await Promise.all(this.#underway)
    const numbers = this.#acknowledged
    this.#acknowledged = []
    let next = 0
    let lost = 0
    await inParallel(VERIFY_CALLERS, async () => {
      for (;;) {
        const number = numbers[next++]
        if (number === undefined) return
        const value = await this.#read(keyOf(number))
        if (!value || !isValueOf(number, Buffer.from(value))) lost++
      }
    })
    return { acknowledged: numbers.length, lost }
  }

  async #read(key: string): Promise<Uint8Array | undefined> {
    for (let tries = 1; ; tries++) {
      try {
        return await this.#client.get(key)
      } catch (error) {
        if (tries === READ_TRIES) throw error
        await delay(READ_PAUSE_MS)
      }
    }
  }

  async #putWithTimeout(acks: Acknowledgement[]): Promise<void> {
    const put = this.#put(acks)
    this.#underway.add(put)
    void put.finally(() => this.#underway.delete(put))
    const patienceMs = RESEND_MS.min + Math.random() * (RESEND_MS.max - RESEND_MS.min)
    await Promise.race([put, delay(patienceMs, undefined, { ref: false })])
  }

  async #put(acks: Acknowledgement[]): Promise<void> {
    const number = this.#next++
    const sentMs = performance.now()
    try {
      await this.#client.put(keyOf(number), valueOf(number))
      acks.push({ sentMs, ackedMs: performance.now() })
      this.#acknowledged.push(number)
    } catch {
      await delay(PAUSE_MS) // the outcome is unknown, so it counts as neither acknowledged nor lost
    }
  }
}

function keyOf(number: number): string {
  return `failover/${number}`
}

/** @param acks - the acknowledgements from before and after the kill, in arrival order */
function assess(acks: readonly Acknowledgement[], killedMs: number): FailoverReport {
  const first = acks.find(({ sentMs }) => sentMs > killedMs)
  const gaps = acks
    .slice(1)
    .map(({ ackedMs }, index) => ({ ackedMs, gapMs: ackedMs - (acks[index]?.ackedMs ?? 0) }))
    .filter(({ ackedMs }) => ackedMs > killedMs)
    .map(({ gapMs }) => gapMs)
  return { recoveryMs: (first?.ackedMs ?? Number.NaN) - killedMs, gapMs: Math.max(...gaps) }
}

async function until(isDone: () => boolean, msMax: number, complaint: string): Promise<void> {
  const deadlineMs = performance.now() + msMax
  while (!isDone()) {
    if (performance.now() > deadlineMs) throw new Error(complaint)
    await delay(PAUSE_MS)
  }
}
