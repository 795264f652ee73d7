import { type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import type { ProgramFailure, ProgramInput, ProgramOutput } from '../core/program.ts'
import type { ExecutionInit, ExecutionPort } from './execution.ts'
import { RingWriter } from './report-ring.ts'

/** What connects a program's thread with the main thread. */
export interface ThreadLink {
  /** This carries arrays of inputs to the thread, and each {@link ThreadMessage} back. */
  readonly port: MessagePort
  readonly ring: SharedArrayBuffer
  /** A shared counter of the arrays of inputs that were sent. */
  readonly pushCount: Int32Array
  /** A shared counter that changes at each step, and is odd while the program's own code runs. */
  readonly step: Int32Array
}

/** The `workerData` of a program's thread. */
export interface ThreadData extends ThreadLink {
  readonly init: ExecutionInit
}

/** The rare reports, which do not fit into the ring. */
export type ThreadMessage =
  /** The path is that of the thread's `stat` file in `/proc`. */
  | { readonly type: 'started'; readonly statPath: string }
  | { readonly type: 'captured'; readonly snapshot: Uint8Array }
  | { readonly type: 'failed'; readonly failure: ProgramFailure; readonly message: string }
  | Extract<ProgramOutput, { type: 'exit' }>

/** The thread's end of a {@link ThreadLink}. It blocks, and never returns to the event loop. */
export class ThreadPort implements ExecutionPort {
  readonly #link: ThreadLink
  readonly #ring: RingWriter
  /** The received inputs, with the next one last. */
  #inputs: ProgramInput[] = []
  #stepCount = 0

  constructor(link: ThreadLink, wakeMainThread: () => void) {
    this.#link = link
    this.#ring = new RingWriter(link.ring, wakeMainThread)
  }

  take(deadlineMs: number | undefined): ProgramInput {
    const { port, pushCount, step } = this.#link
    Atomics.store(step, 0, 2 * ++this.#stepCount)
    for (;;) {
      const input = this.#inputs.pop()
      if (input !== undefined) {
        this.#ring.write({ type: 'taken' })
        return input
      }
      const seen = Atomics.load(pushCount, 0)
      const received = receiveMessageOnPort(port)
      if (received === undefined) {
        this.#ring.write({ type: 'waiting', value: deadlineMs ?? NaN })
        this.#ring.notify()
        Atomics.wait(pushCount, 0, seen)
      } else this.#inputs = (received.message as ProgramInput[]).reverse()
    }
  }

  emit(output: ProgramOutput): void {
    if (output.type === 'exit') return this.send(output)
    this.#ring.write(output.type === 'closed' ? output : { ...output, value: output.offset })
    // An answer or a wait follows most reads. The main thread's timer collects the others.
    if (output.type !== 'read') this.#ring.notify()
  }

  captured(snapshot: Uint8Array<ArrayBuffer>): void {
    this.#ring.flush() // This keeps snapshots from piling up.
    this.send({ type: 'captured', snapshot }, [snapshot.buffer])
  }

  failed(failure: ProgramFailure, message: string): void {
    this.send({ type: 'failed', failure, message })
  }

  resumed(): void {
    Atomics.store(this.#link.step, 0, 2 * ++this.#stepCount + 1)
  }

  resized(memoryBytes: number): void {
    this.#ring.write({ type: 'resized', value: memoryBytes })
  }

  send(message: ThreadMessage, transferred: ArrayBuffer[] = []): void {
    this.#link.port.postMessage(message, transferred)
    this.#ring.write({ type: 'message' })
    this.#ring.notify()
  }
}
