/** Runs prepared modules on the calling thread, with a fixed list of inputs. */
import { createHash } from 'node:crypto'
import type { ProgramInput, ProgramOutput } from '../../../src/core/program.ts'
import { execute, type ExecutionInit } from '../../../src/program/execution.ts'

export const START_MS = 1_700_000_000_000
export const SNAPSHOT: ProgramInput = { type: 'snapshot' }
const NO_INPUT = 'the test has no more inputs'

export interface Run {
  readonly outputs: ProgramOutput[]
  readonly snapshots: Uint8Array[]
  /** The kind of the failure, a colon and its message. */
  failure?: string
}

export function initOf(module: Uint8Array, init: Partial<ExecutionInit> = {}): ExecutionInit {
  return {
    module,
    files: [],
    args: ['test'],
    env: [],
    seed: new Uint8Array(32).fill(7),
    startMs: START_MS,
    listens: false,
    memoryBytesMax: 16 * 2 ** 20,
    computeMsMax: 60_000,
    ...init,
  }
}

/** Runs a program until it ends, or waits after the last input. */
export function run(init: ExecutionInit, inputs: readonly ProgramInput[] = []): Run {
  const result: Run = { outputs: [], snapshots: [] }
  const left = inputs.toReversed()
  execute(init, {
    take() {
      const input = left.pop()
      if (input === undefined) throw new Error(NO_INPUT)
      return input
    },
    emit(output) {
      result.outputs.push(
        output.type === 'data' ? { ...output, bytes: output.bytes.slice() } : output,
      )
    },
    captured: (snapshot) => void result.snapshots.push(snapshot),
    failed(failure, message) {
      if (message !== NO_INPUT) result.failure = `${failure}: ${message}`
    },
    resumed() {},
    resized() {},
  })
  return result
}

export function data(stream: number, text: string | Uint8Array): ProgramInput {
  return { type: 'data', stream, bytes: Buffer.from(text), atMs: START_MS }
}

export function event(type: 'connect' | 'end' | 'reset', stream: number): ProgramInput {
  return { type, stream, atMs: START_MS }
}

export function delivered(stream: number, offset: number): ProgramInput {
  return { type: 'delivered', stream, offset, atMs: START_MS }
}

/** Returns what was written to a stream. */
export function written({ outputs }: Pick<Run, 'outputs'>, stream: number): Buffer {
  return Buffer.concat(
    outputs.flatMap((output) =>
      output.type === 'data' && output.stream === stream ? [output.bytes] : [],
    ),
  )
}

export function digest(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}
