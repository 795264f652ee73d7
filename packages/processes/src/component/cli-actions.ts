/** Implements the commands of cli.ts that are not plain. */
import { once } from 'node:events'
import { EXIT_FAILED, EXIT_OK } from '@mycelium/component'
import type { ActionContext, CommandAction } from '@mycelium/component/cli'
import { type Caller, converse } from '@mycelium/component/conversation'
import { STDOUT } from '../constants.ts'
import { renderPlace } from './cli-render.ts'
import type { ProcessView } from './commands.ts'

interface StreamOptions {
  readonly follow?: boolean
  readonly close?: boolean
}

export const run: CommandAction = async (options, context, [file = '', ...args]) => {
  const { runProcess } = await import('./cli-run.ts')
  const view = await runProcess({ ...options, file, args }, context)
  context.result('mycelium.process.run/1', view, () => [renderPlace(view)])
  return view.exit?.code ? EXIT_FAILED : EXIT_OK
}

export const attach: CommandAction<StreamOptions> = async (options, context, [name]) => {
  const atEnd = options.close ? 'close' : options.follow ? 'follow' : 'detach'
  if (process.stdin.isTTY) context.hint(`attaching to ${name}; Ctrl-C detaches`)
  try {
    const result = await exchange({ name: 'process.attach', input: { name, atEnd } }, context)
    const { exit } = result as Pick<ProcessView, 'exit'>
    if (exit?.trap) context.note(`${name} has trapped: ${exit.trap}`)
    else if (exit && atEnd === 'detach') context.note(`${name} has exited with ${exit.code}`)
    // A shell sees only the lowest byte, in which a failure must not become 0.
    return exit?.code ? exit.code & 0xff || EXIT_FAILED : EXIT_OK
  } finally {
    process.stdin.destroy()
  }
}

export const logs: CommandAction<StreamOptions> = async ({ follow }, context, [name]) => {
  await exchange({ name: 'process.logs', input: { name, follows: follow } }, context)
}

/** Runs a streamed command with this program's standard streams. */
async function exchange(
  command: { readonly name: string; readonly input: object },
  { paths, signal }: ActionContext,
): Promise<unknown> {
  const onMessage = async (message: unknown, caller: Caller): Promise<void> => {
    if (!(message instanceof Uint8Array)) return caller.beside(sendInput(caller))
    const target = message[0] === STDOUT ? process.stdout : process.stderr
    if (!target.write(message.subarray(1))) await once(target, 'drain', { signal })
  }
  return await converse(paths.socket, command, { signal, onMessage })
}

async function sendInput(caller: Caller): Promise<void> {
  for await (const bytes of process.stdin as AsyncIterable<Buffer>) await caller.send(bytes)
  await caller.send({})
}
