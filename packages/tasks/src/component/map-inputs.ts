import { setMaxListeners } from 'node:events'
import { codeOf } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import type { HeldBlob } from '../by-hash/blob-store.ts'
import type { TaskReport, TaskRequest, TaskSubmitter } from './submitter.ts'

/** The most inputs that are under way, and their size beyond which no further one is taken. */
const INPUTS_MAX = 64
const INPUTS_BYTES_MAX = 2 ** 29
/** The errors that concern one input. Any other would recur for the rest, and ends the map. */
const OWN_CODES: ReadonlySet<string> = new Set([
  'ERR_TASKS_TRAP',
  'ERR_TASKS_LIMIT',
  'ERR_TASKS_FAILED',
  'ERR_TASKS_BLOB',
  'ERR_CONSENSUS_NO_RESULT',
])

/** What has become of an input. `index` counts the inputs from 0. */
export type MappedInput = { readonly index: number } & (
  | TaskReport
  | { readonly error: { readonly code: string; readonly message: string } }
)

export interface MapInit {
  readonly submitter: Pick<TaskSubmitter, 'run'>
  readonly request: TaskRequest
  readonly signal: AbortSignal
}

/**
 * Runs a task for each input, and calls `deliver` once for each, in the order in which they end.
 * It disposes of the inputs that it has taken, and settles only when none is under way.
 *
 * @param deliver - gets the standard output and the files, which are held until it resolves
 */
export async function mapInputs(
  { submitter, request, ...init }: MapInit,
  inputs: AsyncIterable<HeldBlob> | Iterable<HeldBlob>,
  deliver: (mapped: MappedInput, outputs: readonly HeldBlob[]) => Promise<void>,
): Promise<void> {
  const failed = new AbortController()
  const signal = AbortSignal.any([init.signal, failed.signal])
  setMaxListeners(0, signal)
  const running = new Map<Promise<void>, number>()
  const runOne = async (index: number, given: HeldBlob): Promise<void> => {
    using input = given
    await using outcome = await submitter.run(request, input, signal).catch(async (error) => {
      if (!OWN_CODES.has(codeOf(error))) throw error
      await deliver({ index, error: { code: codeOf(error), message: messageOf(error) } }, [])
      return undefined
    })
    if (outcome) await deliver({ index, ...outcome.report }, outcome.outputs)
  }
  const isFull = (): boolean =>
    running.size >= INPUTS_MAX ||
    [...running.values()].reduce((sum, bytes) => sum + bytes, 0) > INPUTS_BYTES_MAX
  let index = 0
  let ended = Promise.withResolvers<void>()
  try {
    for await (const input of inputs) {
      const run: Promise<void> = runOne(index++, input)
        .catch((error: unknown) => failed.abort(error))
        .finally(() => (running.delete(run), ended.resolve()))
      running.set(run, input.sizeBytes)
      while (isFull()) await (ended = Promise.withResolvers()).promise
      signal.throwIfAborted()
    }
  } catch (error) {
    failed.abort(error)
  }
  await Promise.all(running.keys())
  signal.throwIfAborted()
}
