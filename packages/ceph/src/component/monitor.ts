import type { Clock } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import { withTimeout } from '@mycelium/interface/system'
import type { StorageCondition } from '@mycelium/storage/component'
import type { CephClient } from '../client.ts'
import { readReport, writeProbe } from '../cluster-checks.ts'
import { CONNECT_SECONDS } from '../constants.ts'
import { type ClusterReport, judgeCluster } from '../core/health.ts'
import { CephUnreachableError } from '../errors.ts'
import { listVolumes } from '../image.ts'

/** How long a test write may take. A program that finds no monitor says so sooner. */
const WRITE_MS_MAX = (CONNECT_SECONDS + 5) * 1_000
const REPORT_MS_MAX = 3 * WRITE_MS_MAX
/** How long a report is reused while writes work. Reading one takes a second of CPU time. */
const REPORT_AGE_MS_MAX = 60_000

/** What this node has found out about the cluster and its images. */
export class ClusterMonitor {
  readonly #client: CephClient
  readonly #clock: Clock
  readonly #signal: AbortSignal
  readonly #listings = new Serial()
  /** Whether each volume that was asked about has an image. */
  readonly #hasImage = new Map<string, boolean>()
  #checking: Promise<void> | undefined
  #reportedAt = -Infinity
  condition: StorageCondition | undefined
  report: ClusterReport | undefined

  constructor(client: CephClient, clock: Clock, signal: AbortSignal) {
    this.#client = client
    this.#clock = clock
    this.#signal = signal
  }

  get isWritable(): boolean {
    return this.condition?.state === 'healthy' || this.condition?.state === 'degraded'
  }

  isMissing(id: string): boolean {
    return this.#hasImage.get(id) === false
  }

  /** Checks the cluster, or waits for the check that is running. It never rejects. */
  check({ isThorough = false } = {}): Promise<void> {
    if (isThorough) this.#reportedAt = -Infinity
    return (this.#checking ??= this.#check().finally(() => (this.#checking = undefined)))
  }

  /** Looks for the image of a volume that the last listing does not cover. */
  async findImage(id: string): Promise<void> {
    const isDue = (): boolean => this.isWritable && !this.#hasImage.has(id)
    if (!isDue()) return
    await this.#listings.run(async () => {
      if (isDue()) await this.#list([id]).catch(() => this.check())
    })
  }

  async #list(expected: readonly string[]): Promise<void> {
    const ids = await this.#within(WRITE_MS_MAX, (until) => listVolumes(this.#client, until))
    for (const id of [...expected, ...this.#hasImage.keys(), ...ids])
      this.#hasImage.set(id, ids.has(id))
  }

  async #check(): Promise<void> {
    const client = this.#client
    const { pool } = client.cluster
    try {
      // One slow write is no outage yet.
      const isWritable = (await this.#tryWrite()) || (this.isWritable && (await this.#tryWrite()))
      const isOld = this.#clock.now() - this.#reportedAt >= REPORT_AGE_MS_MAX
      if (!this.report || isOld || !isWritable || !this.isWritable) {
        this.report = await this.#within(REPORT_MS_MAX, (until) => readReport(client, until))
        this.#reportedAt = this.#clock.now()
        // Present images are looked for again on demand, and so deleted volumes are forgotten.
        for (const [id, isPresent] of this.#hasImage) if (isPresent) this.#hasImage.delete(id)
        if (isWritable && this.#hasImage.size > 0) await this.#list([])
      }
      this.condition = judgeCluster(this.report, { pool, isWritable })
    } catch (error) {
      const prefix = error instanceof CephUnreachableError ? 'writes wait because ' : ''
      this.condition = { state: 'unavailable', message: prefix + messageOf(error) }
      this.report = undefined
    }
  }

  /** Returns false if the test write takes too long. */
  #tryWrite(): Promise<boolean> {
    return this.#within(WRITE_MS_MAX, (until) =>
      writeProbe(this.#client, until).then(
        () => true,
        (error: unknown) => {
          if (!until.aborted) throw error
          return false
        },
      ),
    )
  }

  #within<Result>(ms: number, work: (until: AbortSignal) => Promise<Result>): Promise<Result> {
    const createError = (): Error => new CephUnreachableError(this.#client.cluster.monitors)
    return withTimeout({ clock: this.#clock, ms, signal: this.#signal, createError }, work)
  }
}
