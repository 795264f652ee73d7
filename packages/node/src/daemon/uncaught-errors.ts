/**
 * Keeps an uncaught error of a component from the network from ending the daemon. The state belongs
 * to the process, because imported code and its timers outlive both a component and a daemon.
 */
import { realpathSync } from 'node:fs'
import { dirname } from 'node:path'
import { pathToFileURL } from 'node:url'

/** The handlers, by the path and by the URL of the directory whose code they answer for. */
const handlers = new Map<string, (error: Error) => void>()

/** Gives `handle` each uncaught error whose stack has code from the directory of a module. */
export function onUncaughtErrorIn(file: string, handle: (error: Error) => void): void {
  if (handlers.size === 0) process.on('uncaughtException', dispatch)
  const folder = `${dirname(realpathSync(file))}/`
  handlers.set(folder, handle).set(pathToFileURL(folder).href, handle)
}

/** Returns the handler of an uncaught error, unless the error is going to end the process. */
export function handlerOfUncaught(error: unknown): ((error: Error) => void) | undefined {
  // The message does not count, since an error of the daemon may name such a file.
  const frames = error instanceof Error ? (error.stack?.match(/^ +at .*/gm) ?? []) : []
  return [...handlers].find(([folder]) => frames.some((frame) => frame.includes(folder)))?.[1]
}

function dispatch(error: Error): void {
  const handle = handlerOfUncaught(error)
  if (handle) return handle(error)
  // Any other error ends the process as usual.
  process.off('uncaughtException', dispatch)
  process.nextTick(() => {
    throw error
  })
}
