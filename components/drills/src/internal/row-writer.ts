import { type RowWriterInit, writeRows } from '../drill/row-writer.ts'
import { aborted, tellParent, untilParentGone } from './parent.ts'

/** Runs a PostgreSQL client until the parent ends it. */
export async function runRowWriter(init: RowWriterInit, signal: AbortSignal): Promise<number> {
  const ended = untilParentGone(signal)
  await Promise.race([aborted(ended), writeRows(init, tellParent, ended)])
  return 0
}
