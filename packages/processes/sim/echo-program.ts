/** A program on the virtual clock that echoes each stream, and that can be made to miscompute. */
import type { Clock, Random } from '@mycelium/interface'
import { STDERR, STDIN, STDOUT, WINDOW_BYTES } from '../src/constants.ts'
import type {
  ProgramInput,
  ProgramObserver,
  ProgramOutput,
  RunningProgram,
} from '../src/core/program.ts'

/** One input stream with its output. Bytes are Latin-1 text, so that the state is JSON. */
interface Echo {
  unread: string
  undelivered: string
  written: number
  isEnded: boolean
}

export const CORRUPTIONS = ['output', 'state', 'exit', 'crash'] as const

const newEcho = (): Echo => ({ unread: '', undelivered: '', written: 0, isEnded: false })

export class EchoProgram implements RunningProgram {
  readonly #deps: { readonly clock: Clock; readonly random: Random }
  readonly #observer: ProgramObserver
  readonly #queue: ProgramInput[] = []
  /** `digest` depends on the order and the times of all inputs. */
  #state = { digest: 0, mask: 0, echoes: { [STDIN]: newEcho() } as Record<number, Echo> }
  #outputs: ProgramOutput[] = []
  #takenCount = 0
  #cancel: (() => void) | undefined
  isOver = false

  constructor(
    deps: { readonly clock: Clock; readonly random: Random },
    snapshot: Uint8Array | undefined,
    observer: ProgramObserver,
  ) {
    this.#deps = deps
    this.#observer = observer
    if (snapshot) this.#state = JSON.parse(Buffer.from(snapshot).toString())
    for (const [stream, echo] of Object.entries(this.#state.echoes)) {
      this.#emit(Number(stream), echo, echo.undelivered)
    }
    this.push([])
  }

  push(inputs: readonly ProgramInput[]): void {
    const { clock, random } = this.#deps
    for (const input of inputs) this.#queue.push(input)
    const delayMs = random.below(50) === 0 ? random.below(500) : random.below(3)
    if (!this.isOver) this.#cancel ??= clock.schedule(clock.now() + delayMs, () => this.#work())
  }

  async stop(): Promise<void> {
    this.isOver = true
    this.#cancel?.()
  }

  corrupt(how: (typeof CORRUPTIONS)[number]): void {
    if (how === 'output') this.#state.mask = 1
    else if (how === 'state') this.#state.digest ^= 1
    else if (how === 'crash') this.#observer.failed('crash', 'it has crashed')
    else {
      this.#exit(134)
      this.#report()
    }
  }

  #work(): void {
    this.#cancel = undefined
    for (const input of this.#queue.splice(0)) {
      if (this.isOver) break
      this.#takenCount++
      if (input.type === 'snapshot') {
        this.#report()
        this.#observer.captured(Buffer.from(JSON.stringify(this.#state)))
      } else if (input.type !== 'time') this.#take(input)
    }
    this.#report()
  }

  #take(input: Exclude<ProgramInput, { type: 'snapshot' | 'time' }>): void {
    const { echoes, digest, mask } = this.#state
    const stream = input.stream === STDOUT ? STDIN : input.stream
    this.#state.digest = (Math.imul(digest, 31) + stream + input.atMs) | 0
    if (input.type === 'connect') echoes[stream] = newEcho()
    if (input.type === 'reset') delete echoes[stream]
    const echo = echoes[stream]
    if (echo === undefined) return
    if (input.type === 'end') echo.isEnded = true
    if (input.type === 'data') {
      const bytes = Buffer.from(input.bytes)
      bytes[0]! ^= mask
      echo.unread += bytes.toString('latin1')
    }
    if (input.type === 'delivered') {
      echo.undelivered = echo.undelivered.slice(
        input.offset - echo.written + echo.undelivered.length,
      )
    }
    const text = echo.unread.slice(0, WINDOW_BYTES - echo.undelivered.length)
    echo.unread = echo.unread.slice(text.length)
    echo.undelivered += text
    echo.written += text.length
    this.#emit(stream, echo, text)
  }

  #emit(input: number, { written, isEnded, unread }: Echo, text: string): void {
    const stream = input === STDIN ? STDOUT : input
    const bytes = Buffer.from(text, 'latin1')
    this.#outputs.push({ type: 'data', stream, offset: written - bytes.length, bytes })
    this.#outputs.push({ type: 'read', stream: input, offset: written })
    if (!isEnded || unread !== '') return
    this.#outputs.push({ type: 'end', stream, offset: written }, { type: 'closed', stream: input })
    if (input === STDIN) this.#exit(0)
  }

  #exit(code: number): void {
    this.#outputs.push({ type: 'end', stream: STDERR, offset: 0 }, { type: 'exit', code })
    void this.stop()
  }

  #report(): void {
    const progress = { takenCount: this.#takenCount, deadlineMs: undefined, memoryBytes: 0 }
    this.#observer.progressed({ ...progress, outputs: this.#outputs.splice(0), isWaiting: true })
  }
}
