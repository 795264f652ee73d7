import type { WriterInit } from '../drill/key-writer.ts'
import { readPage } from '../drill/project/page-reader.ts'
import { aborted, tellParent, untilParentGone } from './parent.ts'

/** Runs a web client that reads a page whenever its parent asks. */
export async function runPageReader(init: WriterInit, signal: AbortSignal): Promise<number> {
  const ended = untilParentGone(signal)
  // This rejects only when `ended` aborts.
  process.on('message', () => void readPage(init, ended).then(tellParent, () => {}))
  await aborted(ended)
  return 0
}
