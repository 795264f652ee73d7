import type { MessagePort } from 'node:worker_threads'
import type { CommandInit, CommandOutcome } from '@mycelium/tasks'
import type { CompiledProgram } from '../program/execution.ts'
import { compileCommand, refusalOf, runCommand } from './run-command.ts'

/**
 * Serves a task's thread. The first message is a module, and its response is a refusal or
 * `undefined`. Each further message is a run, and its response is the outcome.
 */
export function serveCommand(port: MessagePort): void {
  let program: CompiledProgram | undefined
  port.on('message', (message: Uint8Array | CommandInit) => {
    if (program !== undefined) {
      const outcome = runCommand(program, message as CommandInit)
      return port.postMessage(outcome, buffersOf(outcome))
    }
    try {
      program = compileCommand(message as Uint8Array)
      port.postMessage(undefined)
    } catch (error) {
      port.postMessage(refusalOf(error))
    }
  })
}

/** Returns each buffer once. Hard links share theirs. */
function buffersOf(outcome: CommandOutcome): ArrayBuffer[] {
  if (outcome.type !== 'exited') return []
  const views = [outcome.stdout, ...outcome.files.map(({ bytes }) => bytes)]
  return [...new Set(views.map(({ buffer }) => buffer as ArrayBuffer))]
}
