import type { CommandContext } from '@mycelium/component/cli'
import type { EndophyteEvents, EpochReport } from '@mycelium/endophyte'
import type { HostProcess } from './host-process.ts'
import type { KillReport } from './report.ts'

/** The time between statistics lines when the output is not a terminal. */
const PLAIN_LINE_MS = 2_000

/** The time between redraws on a terminal. */
const REDRAW_MS = 100

/** Shows progress as one redrawn line on a terminal, and as occasional lines elsewhere. */
export class LiveView {
  readonly #context: Pick<CommandContext, 'isLive' | 'progress'>
  #drawnAt = -Infinity
  #epochs = 0
  #isOpen = false

  readonly #write: (text: string) => unknown
  readonly #columns: () => number

  /** @param write - writes to the terminal. It is used only if `context.isLive`. */
  constructor(
    context: Pick<CommandContext, 'isLive' | 'progress'>,
    write: (text: string) => unknown = (text) => process.stdout.write(text),
    columns: () => number = () => process.stdout.columns,
  ) {
    this.#context = context
    this.#write = write
    this.#columns = columns
  }

  /** Prints a permanent line. */
  note(line: string): void {
    this.#clear()
    this.#context.progress(line)
  }

  epoch(host: Pick<HostProcess, 'id' | 'lastTick'>, epoch: EpochReport): void {
    this.#epochs++
    const now = epoch.startedAt
    const elapsedMs = now - this.#drawnAt
    if (elapsedMs < this.#pauseMs) return
    const rate = Number.isFinite(elapsedMs) ? (this.#epochs * 1000) / elapsedMs : 0
    this.#drawnAt = now
    this.#epochs = 0
    const line =
      `${host.id}  checkpoint ${epoch.name}  ${rate.toFixed(1)}/s  ` +
      `pause ${epoch.pauseMs.toFixed(1)} ms  lag ${epoch.lagMs.toFixed(1)} ms  ` +
      `${epoch.dirtyPages} pages  ${Math.round(epoch.bytes / 1024)} KiB  ` +
      `counter ${host.lastTick?.tick ?? '-'}`
    this.#draw(line)
  }

  /** Shows a statistics line, at a limited rate. On a terminal it replaces the previous one. */
  show(line: string): void {
    const now = performance.now()
    if (now - this.#drawnAt < this.#pauseMs) return
    this.#drawnAt = now
    this.#draw(line)
  }

  get #pauseMs(): number {
    return this.#context.isLive ? REDRAW_MS : PLAIN_LINE_MS
  }

  #draw(line: string): void {
    if (this.#context.isLive) {
      this.#isOpen = true
      // Truncate the line, because only the last row of a wrapped line could be redrawn.
      this.#write(`\r\x1b[2K${line.slice(0, this.#columns() - 1)}`)
    } else {
      this.#context.progress(line)
    }
  }

  /** Clears the redrawn line. */
  end(): void {
    this.#clear()
  }

  #clear(): void {
    if (this.#isOpen) this.#write('\r\x1b[2K')
    this.#isOpen = false
  }
}

/** The timeline of one kill. */
export function describeKill(
  kill: KillReport,
  takeover: EndophyteEvents['takeover'],
  lastTick: number | undefined,
  firstTick: number,
): readonly string[] {
  const { detectMs, leaseMs, loadMs, totalMs } = kill
  const at = (ms: number): string => `${ms} ms`.padStart(9)
  return [
    `${at(0)}  killed, the last counter it printed was ${lastTick ?? 'none'}`,
    `${at(detectMs)}  failure detected`,
    `${at(detectMs + leaseMs)}  lease ${takeover.fencing} granted`,
    `${at(detectMs + leaseMs + loadMs)}  checkpoint ${takeover.epoch} loaded`,
    `${at(totalMs)}  first output of the guest: counter ${firstTick}${behind(lastTick, firstTick)}`,
  ]
}

/** Describes the work since the last checkpoint, which the guest repeats. */
function behind(lastTick: number | undefined, firstTick: number): string {
  const again = (lastTick ?? 0) - firstTick + 1
  if (again <= 0) return ''
  return `; since the checkpoint the killed guest had counted ${again}, which is repeated`
}
