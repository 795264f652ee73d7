import { join } from 'node:path'
import { readStateFile, writeStateFile } from '@mycelium/component'
import { Serial } from '@mycelium/interface/serial'
import * as z from 'zod'

/** A list of an offer holds 64 texts. */
const RATES_MAX = 64

const stored = z.array(z.tuple([z.string(), z.number()]))

/** The bytes per second that `bench net` has last measured to each node. They outlast a restart. */
export class MeasuredRates {
  readonly #path: string
  readonly #writes = new Serial()
  #rates: z.output<typeof stored> = []

  constructor(folder: string) {
    this.#path = join(folder, 'rates.json')
  }

  /** Each as `NODE BYTES_PER_SECOND`, the oldest first. */
  get texts(): string[] {
    return this.#rates.map(([node, rate]) => `${node} ${Math.round(rate)}`)
  }

  /** Never rejects, because the links must start without these estimates too. */
  async load(): Promise<void> {
    try {
      const bytes = await readStateFile(this.#path)
      if (bytes) this.#rates = stored.parse(JSON.parse(Buffer.from(bytes).toString()))
    } catch {
      // The next measurement replaces the damaged file.
    }
  }

  async set(node: string, bytesPerSecond: number): Promise<void> {
    this.#rates = this.#rates.filter(([other]) => other !== node).slice(1 - RATES_MAX)
    this.#rates.push([node, bytesPerSecond])
    await this.#writes.run(() => writeStateFile(this.#path, JSON.stringify(this.#rates)))
  }
}
