/** Writes the sentences of the daemon's log to a terminal, with names instead of node ids. */
import { FORMER, type NodeNames, nodeIdsIn, withNodeNames } from '@mycelium/component/core'
import type { Clock, MonotonicMs } from '@mycelium/interface'

/** How long a line waits for the name of a new node. A slow machine needs 20 s to get one. */
export const NAME_WAIT_MS = 30_000
const POLL_INTERVAL_MS = 250
/** The most lines that wait. Further ones are written at once. */
export const WAITING_LINES_MAX = 64
/** How long a line is not repeated at once. A node that is refused dials again and again. */
export const REPEAT_MS = 60_000
/** The most nodes that are remembered. It is more than a network has. */
const NODES_MAX = 4_096

export interface TerminalLogDeps {
  readonly clock: Clock
  readonly names: () => NodeNames
  readonly write: (line: string) => void
}

interface Line {
  readonly time: string
  readonly sentence: string
  readonly until: MonotonicMs
}

/**
 * A node connects some seconds before it has a name, so a line about it waits for the name. The
 * line keeps the time of its event, and lines about other things overtake it.
 */
export class TerminalLog {
  readonly #deps: TerminalLogDeps
  /** The nodes that lines have mentioned, each with its last name if it had one. */
  readonly #mentioned = new Map<string, string | undefined>()
  #waiting: readonly Line[] = []
  #last = { sentence: '', at: -Infinity }
  #cancelTimer = (): void => {}

  constructor(deps: TerminalLogDeps) {
    this.#deps = deps
  }

  /** @param isUrgent - true if the line must not wait */
  add(sentence: string, isUrgent: boolean): void {
    const { clock } = this.#deps
    const time = new Date(clock.unixMs()).toTimeString().slice(0, '08:05:12'.length)
    const mayWait = !isUrgent && this.#waiting.length < WAITING_LINES_MAX
    const until = mayWait ? clock.now() + NAME_WAIT_MS : -Infinity
    this.#waiting = [...this.#waiting, { time, sentence, until }]
    this.#writeDue(clock.now())
  }

  /** Writes the lines that still wait, and so stops the timer. */
  flush(): void {
    this.#writeDue(Infinity)
  }

  #writeDue(now: MonotonicMs): void {
    const { clock } = this.#deps
    const names = this.#deps.names()
    const isKnown = (id: string): boolean => names.has(id) || this.#mentioned.has(id)
    const waiting: Line[] = []
    for (const line of this.#waiting) {
      if (now >= line.until || nodeIdsIn(line.sentence).every(isKnown)) this.#write(line, names)
      else waiting.push(line)
    }
    this.#waiting = waiting
    this.#cancelTimer()
    if (waiting.length === 0) return
    this.#cancelTimer = clock.schedule(now + POLL_INTERVAL_MS, () => this.#writeDue(clock.now()))
  }

  #write({ time, sentence }: Line, names: NodeNames): void {
    const shown = new Map<string, string>()
    for (const id of nodeIdsIn(sentence)) {
      const name = names.get(id) ?? this.#mentioned.get(id)
      if (this.#mentioned.size >= NODES_MAX) this.#mentioned.clear()
      this.#mentioned.set(id, name)
      // A revoked node loses its name, which another machine may take. A daemon that is stopping
      // knows no names at all.
      const isFormer = names.size > 0 && !names.has(id)
      if (name !== undefined) shown.set(id, isFormer ? FORMER + name : name)
    }
    const at = this.#deps.clock.now()
    if (sentence === this.#last.sentence && at < this.#last.at + REPEAT_MS) return
    this.#last = { sentence, at }
    this.#deps.write(`${time}  ${withNodeNames(sentence, shown)}`)
  }
}
