import { request, type StreamClientInit, useStreams } from '../drill/stream-client.ts'
import { aborted, tellParent, untilParentGone } from './parent.ts'

/** A client of an endpoint: its streams, and then requests for which its parent asks. */
export async function runStreamClient(
  init: StreamClientInit,
  signal: AbortSignal,
): Promise<number> {
  const ended = untilParentGone(signal)
  const failed = Promise.withResolvers<never>()
  process.on('message', () => void request(init).then(tellParent, failed.reject))
  useStreams(init, tellParent).catch(failed.reject)
  await Promise.race([aborted(ended), failed.promise])
  return 0
}
