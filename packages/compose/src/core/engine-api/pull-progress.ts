/** Turns the engine's many messages about a pull into a few lines. */
import { sizeText } from '../status/usage.ts'

/** A smaller layer is reported only when it is complete. */
const LARGE_BYTES_MIN = 16 * 2 ** 20
const STEP_PERCENT = 25
const VERBS: Readonly<Record<string, string>> = {
  Downloading: 'downloading',
  Extracting: 'unpacking',
}

export interface PullMessage {
  readonly status?: string
  /** The layer. */
  readonly id?: string
  readonly progressDetail?: { readonly current?: number; readonly total?: number }
}

export class PullProgress {
  #layerCount = 0
  #doneCount = 0
  /** The percentage that was last reported for each layer and status. */
  readonly #told = new Map<string, number>()

  /** Returns the line to show for a message, if there is one. */
  take({ status = '', id, progressDetail }: PullMessage): string | undefined {
    if (status === 'Pulling fs layer') this.#layerCount++
    if (status === 'Pull complete') return `layer ${++this.#doneCount} of ${this.#layerCount}`
    const { current = 0, total = 0 } = progressDetail ?? {}
    if (!Object.hasOwn(VERBS, status) || total < LARGE_BYTES_MIN || current >= total)
      return undefined
    const percent = Math.floor((100 * current) / total / STEP_PERCENT) * STEP_PERCENT
    const key = `${id} ${status}`
    if (percent <= (this.#told.get(key) ?? 0)) return undefined
    this.#told.set(key, percent)
    return `${VERBS[status]} a layer of ${sizeText(total)}, ${percent} %`
  }
}
