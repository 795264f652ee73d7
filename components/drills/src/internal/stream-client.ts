import { request, type StreamClientInit, useStreams } from '../drill/stream-client.ts'
import { aborted, tellParent, untilParentGone } from './parent.ts'

/** Runs an endpoint's client: first its streams, then single requests when the parent asks. */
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
