import type { CommandOutcome, CommandThread } from '@mycelium/tasks'
import { startThread } from '../program/start-thread.ts'

/** Starts a thread that runs one WASI command as tasks. */
export function startCommandThread(): CommandThread {
  const worker = startThread({ name: 'mycelium-task' })
  let pending: PromiseWithResolvers<CommandOutcome | undefined> | undefined
  let end: CommandOutcome | undefined
  const fail = (why: string): void => {
    end ??= { type: 'exhausted', why }
    pending?.resolve(end)
  }
  worker.on('message', (outcome: CommandOutcome | undefined) => pending?.resolve(outcome))
  worker.on('error', (error: Error) => fail(error.message))
  worker.on('exit', (code) => fail(`its thread ended with the code ${code}`))
  const ask = async (message: object, views: readonly Uint8Array[]) => {
    if (end !== undefined) return end
    pending = Promise.withResolvers()
    worker.postMessage(message, [...new Set(views.map(({ buffer }) => buffer as ArrayBuffer))])
    return await pending.promise
  }
  return {
    load: (module) => ask(module, [module]),
    run: async (init) =>
      // SAFETY: the thread answers each run with an outcome.
      (await ask(init, [init.stdin, ...init.files.map(({ bytes }) => bytes)])) as CommandOutcome,
    stop: async () => void (await worker.terminate()),
  }
}
