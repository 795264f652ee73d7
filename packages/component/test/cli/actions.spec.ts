/** Tests custom actions, and the plain commands that need a daemon or code of their own. */
import { expect, it, onTestFinished } from 'vitest'
import * as z from 'zod'
import {
  type AddCommand,
  asRaw,
  type CommandAction,
  lazyActions,
  plainCommands,
} from '../../src/cli.ts'
import { clientOf, type CommandSpecs, defineComponent } from '../../src/index.ts'
import { createTestNetwork } from '../../src/testing.ts'

const text = z.object({ text: z.string() })
const ECHO = {
  summary: 'Echo',
  authority: 'read',
  where: 'daemon',
  input: text,
  output: text,
} as const
const COMMANDS = {
  'toy.echo': ECHO,
  'toy.stream': { ...ECHO, isStreamed: true },
  'toy.hang': ECHO,
} as const satisfies CommandSpecs
const TEXT = { arguments: { text: ['<text>', 'what to echo'] } } as const

const call = clientOf(COMMANDS)

/** Starts a node with this command line, and returns a function that runs its words. */
async function start(cli: AddCommand) {
  const toy = defineComponent({
    name: 'toy',
    commands: COMMANDS,
    cli,
    load: async () => () => ({
      handlers: {
        'toy.echo': (input) => input,
        'toy.stream': async (input, { conversation }) => {
          await conversation.send({ type: 'progress', line: 'halfway' })
          await conversation.send({ type: 'other', line: 'hidden' })
          return input
        },
        'toy.hang': (_, { signal }) =>
          new Promise((_resolve, reject) => signal?.addEventListener('abort', reject)),
      },
    }),
  })
  const network = await createTestNetwork({}, { components: [toy], nodes: ['full'] })
  onTestFinished(() => network[Symbol.asyncDispose]())
  return (...words: string[]) => network.nodes[0]!.run(...words)
}

it('imports an action when it runs, and gives it the arguments and the node', async () => {
  const echo: CommandAction<{ fail?: true }> = async ({ fail }, context, [given = ''], command) => {
    context.print(`${command.name()} ${(await call('toy.echo', { text: given }, context)).text}`)
    if (fail) return 3
  }
  let loadCount = 0
  const run = await start((program, act) => {
    const actionOf = lazyActions(act, async () => (loadCount++, { echo }))
    program.command('say').argument('<text>').option('--fail').action(actionOf('echo'))
  })
  expect(await run('say', 'hi')).toEqual({ exitCode: 0, stdout: 'say hi\n', stderr: '' })
  expect(await run('say', 'hi', '--fail')).toMatchObject({ exitCode: 3 })
  expect(loadCount).toBe(2)
})

it('sends the input of a loaded function, which may send requests itself', async () => {
  const run = await start((program, act) => {
    const add = plainCommands(program, act, COMMANDS)
    add('toy.echo', {
      ...TEXT,
      loadInput: async () => (given, context) =>
        call('toy.echo', { text: `${given.text}!` }, context),
      sentence: (result) => result.text,
    })
  })
  expect(await run('echo', 'hi')).toMatchObject({ stdout: 'hi!\n' })
})

it('prints the progress of a streamed command, and keeps raw lines raw', async () => {
  const run = await start((program, act) => {
    const add = plainCommands(program, act, COMMANDS)
    add('toy.stream', { ...TEXT, lines: (result) => asRaw([result.text]) })
  })
  expect(await run('stream', 'a\tb')).toEqual({
    exitCode: 0,
    stdout: 'a\tb\n',
    stderr: 'halfway\n',
  })
})

it('gives up on a silent daemon after the time that the command declares', async () => {
  const run = await start((program, act) => {
    const add = plainCommands(program, act, COMMANDS)
    add('toy.hang', { ...TEXT, silenceMs: () => 20 })
  })
  await expect(run('hang', 'hi')).rejects.toThrow(/\b1 s/)
})
