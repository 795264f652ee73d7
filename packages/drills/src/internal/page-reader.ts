import type { WriterInit } from '../drill/key-writer.ts'
import { readPage } from '../drill/project/page-reader.ts'
import { aborted, tellParent, untilParentGone } from './parent.ts'

/** A web client that reads a page whenever its parent asks. */
export async function runPageReader(init: WriterInit, signal: AbortSignal): Promise<number> {
  const ended = untilParentGone(signal)
  // It rejects only with `ended`.
  process.on('message', () => void readPage(init, ended).then(tellParent, () => {}))
  await aborted(ended)
  return 0
}
