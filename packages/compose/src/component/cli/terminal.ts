/** Connects the standard streams of this process to a command in a service. */
import { once } from 'node:events'
import type { Writable } from 'node:stream'
import type { Caller } from '@mycelium/component/conversation'
import type { AbortOptions } from '@mycelium/interface'
import { callProject, type ProjectCallInit } from '../client.ts'
import type { Input } from '../commands.ts'
import type { CallerMessage, OutputStream } from '../messages.ts'

/** Runs a command in a service and returns its exit code. */
export async function execute(
  input: Input<'project.exec'>,
  init: ProjectCallInit & { readonly mayHaveTerminal: boolean },
): Promise<number> {
  const { stdin, stdout } = process
  const hasTerminal = init.mayHaveTerminal && stdin.isTTY && stdout.isTTY
  let stream: OutputStream | undefined
  const join = (caller: Caller): void => {
    if (hasTerminal) {
      stdin.setRawMode(true)
      stdout.on('resize', () =>
        caller.beside(caller.send({ type: 'resize', ...size() } satisfies CallerMessage)),
      )
    }
    caller.beside(sendInput(caller))
  }
  try {
    const wanted = { ...input, ...(hasTerminal && { terminal: size() }) }
    const { exitCode } = await callProject(
      'project.exec',
      wanted,
      init,
      async (message, caller) => {
        if (message instanceof Uint8Array) {
          const output = process[stream ?? 'stdout']
          output.write(message)
          await drained(output, init)
        } else if (message.type === 'output') {
          // Attach only now, so that Ctrl-C ends this process while it waits for the engine.
          if (stream === undefined) join(caller)
          stream = message.stream
        }
      },
    )
    return exitCode
  } finally {
    if (hasTerminal) stdin.setRawMode(false)
    stdin.destroy()
  }
}

/** Resolves when the stream can accept more data. */
export async function drained(output: Writable, { signal }: AbortOptions): Promise<void> {
  if (!output.writableNeedDrain) return
  await once(output, 'drain', { signal }).finally(() => signal?.throwIfAborted())
}

async function sendInput(caller: Caller): Promise<void> {
  for await (const bytes of process.stdin as AsyncIterable<Buffer>) await caller.send(bytes)
  await caller.send({ type: 'end' } satisfies CallerMessage)
}

/** Returns the terminal size, or 80x24 if the terminal reports 0. */
function size(): { readonly rows: number; readonly columns: number } {
  return { rows: process.stdout.rows || 24, columns: process.stdout.columns || 80 }
}
