import type { WriterInit } from '../drill/key-writer.ts'
import { CounterClient } from '../drill/process/counter-client.ts'
import { aborted, tellParent, untilParentGone } from './parent.ts'

/** Runs a client of the sample counter, which reports whenever its parent asks. */
export async function runCounterClient(init: WriterInit, signal: AbortSignal): Promise<number> {
  const ended = untilParentGone(signal)
  const client = new CounterClient(tellParent)
  process.on('message', () => client.report())
  await client.run(init, ended)
  await aborted(ended)
  return 0
}
