import { KeyWriter, type WriterCommand, type WriterInit } from '../drill/key-writer.ts'
import { aborted, tellParent, untilParentGone } from './parent.ts'

/** Runs a Redis client under its parent's control. */
export async function runKeyWriter(init: WriterInit, signal: AbortSignal): Promise<number> {
  const ended = untilParentGone(signal)
  const writer = new KeyWriter(init, tellParent)
  const failed = Promise.withResolvers<never>()
  const started = writer.start(ended)
  started.catch(failed.reject)
  process.on('message', ({ type }: WriterCommand) => {
    const execute = async (): Promise<void> => {
      await started
      if (type === 'report') writer.report()
      else await writer.check(ended)
    }
    execute().catch(failed.reject)
  })
  await Promise.race([aborted(ended), failed.promise])
  return 0
}
