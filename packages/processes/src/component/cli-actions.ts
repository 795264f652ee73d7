/** Implements the commands that cli.ts declares. */
import { once } from 'node:events'
import { clientOf, EXIT_FAILED, EXIT_OK } from '@mycelium/component'
import { type CommandContext, type NodeOptions, pathsOf } from '@mycelium/component/cli'
import { type Caller, converse } from '@mycelium/component/conversation'
import { STDOUT } from '../constants.ts'
import { renderList, renderPlace } from './cli-render.ts'
import { PROCESS_COMMANDS, type ProcessView } from './commands.ts'

interface Options extends NodeOptions {
  readonly follow?: boolean
  readonly close?: boolean
  readonly from: string
  readonly to?: string
  readonly cpuSeconds: number
}

type Action = (
  args: readonly [string, ...string[]],
  options: Options,
  context: CommandContext,
) => Promise<number>

const execute = clientOf(PROCESS_COMMANDS)
const at = (options: Options, { signal }: CommandContext) => ({ paths: pathsOf(options), signal })

function done(
  context: CommandContext,
  verb: string,
  value: object,
  lines: readonly string[],
): number {
  context.result(`mycelium.process.${verb}/1`, value, () => lines)
  return EXIT_OK
}

export const ACTIONS = {
  list: async (_, options, context) => {
    const result = await execute('process.list', {}, at(options, context))
    return done(context, 'list', result, renderList(result.processes))
  },
  run: async ([file, ...args], options, context) => {
    const { runProcess } = await import('./cli-run.ts')
    const view = await runProcess({ ...options, file, args }, context)
    done(context, 'run', view, [renderPlace(view)])
    return view.exit?.code ? EXIT_FAILED : EXIT_OK
  },
  attach: async ([name], options, context) => {
    const atEnd = options.close ? 'close' : options.follow ? 'follow' : 'detach'
    if (process.stdin.isTTY) context.hint(`attaching to ${name}; Ctrl-C detaches`)
    try {
      const result = await exchange(
        { name: 'process.attach', input: { name, atEnd } },
        options,
        context,
      )
      const { exit } = result as Pick<ProcessView, 'exit'>
      if (exit?.trap) context.note(`${name} has trapped: ${exit.trap}`)
      else if (exit && atEnd === 'detach') context.note(`${name} has exited with ${exit.code}`)
      // A shell sees only the lowest byte, in which a failure must not become 0.
      return exit?.code ? exit.code & 0xff || EXIT_FAILED : EXIT_OK
    } finally {
      process.stdin.destroy()
    }
  },
  logs: async ([name], options, context) => {
    await exchange(
      { name: 'process.logs', input: { name, follows: options.follow } },
      options,
      context,
    )
    return EXIT_OK
  },
  pipe: async ([name, to = ''], options, context) => {
    await execute('process.pipe', { name, to, closes: options.close }, at(options, context))
    return done(context, 'pipe', { name, to }, [`The output of ${name} goes to ${to}.`])
  },
  move: async ([name], options, context) => {
    const { from, to } = options
    const view = await execute('process.move', { name, from, to }, at(options, context))
    return done(context, 'move', view, [renderPlace(view)])
  },
  change: async ([name], options, context) => {
    const input = { name, cpuSeconds: options.cpuSeconds }
    await execute('process.change', input, at(options, context))
    return done(context, 'change', input, [
      `${name} may compute for ${input.cpuSeconds} s at a time.`,
    ])
  },
  kill: async ([name], options, context) => {
    await execute('process.kill', { name }, at(options, context))
    return done(context, 'kill', { name }, [
      `${name} was killed, and its memory and files are deleted.`,
    ])
  },
} satisfies Record<string, Action>

/** Runs a streamed command with this program's standard streams. */
async function exchange(
  command: { readonly name: string; readonly input: object },
  options: Options,
  { signal }: CommandContext,
): Promise<unknown> {
  const onMessage = async (message: unknown, caller: Caller): Promise<void> => {
    if (!(message instanceof Uint8Array)) return caller.beside(sendInput(caller))
    const target = message[0] === STDOUT ? process.stdout : process.stderr
    if (!target.write(message.subarray(1))) await once(target, 'drain', { signal })
  }
  return await converse(pathsOf(options).socket, command, { signal, onMessage })
}

async function sendInput(caller: Caller): Promise<void> {
  for await (const bytes of process.stdin as AsyncIterable<Buffer>) await caller.send(bytes)
  await caller.send({})
}
