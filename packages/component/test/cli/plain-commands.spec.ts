import { Command } from 'commander'
import { expect, it } from 'vitest'
import * as z from 'zod'
import { type Act, type CommandContext, integer, plainCommands } from '../../src/cli.ts'
import type { CommandSpecs } from '../../src/commands/command-spec.ts'
import { nodeName } from '../../src/commands/command-values.ts'

const COMMANDS = {
  'toy.repeat': {
    summary: 'Repeat a name',
    authority: 'read',
    where: 'offline',
    input: z.object({ name: z.string().optional(), times: z.int() }),
    output: z.object({ names: z.array(z.string()) }),
  },
} as const satisfies CommandSpecs

/** Runs `toy repeat` without a daemon. Returns its input, what it printed, and its exit code. */
async function repeat(...words: string[]): Promise<object> {
  const seen = {}
  const context: Partial<CommandContext> = {
    typed: (text) => text.replace('mycelium', 'myc'),
    offline: (_, input) => {
      const { name = '', times } = COMMANDS['toy.repeat'].input.parse(input)
      Object.assign(seen, { input })
      return Promise.resolve({ names: Array<string>(times).fill(name) })
    },
    result: (schema, value, table) => void Object.assign(seen, { schema, value, lines: table() }),
  }
  const act: Act =
    (action) =>
    async (...given) => {
      const exitCode = await action(given.at(-2) as never, context as CommandContext)
      Object.assign(seen, { exitCode })
    }
  const toy = new Command('toy')
  plainCommands(
    toy,
    act,
    COMMANDS,
  )('toy.repeat', {
    arguments: { name: ['[name]', 'what to repeat', nodeName] },
    options: [['--times <count>', 'how often', integer(0), 2]],
    sentence: (_, { times }) => `${times} times by mycelium`,
    table: { head: ['NAME'], rows: ({ names }) => names.map((one) => [one]), none: 'mycelium toy' },
    loadLines: () =>
      Promise.resolve((_, typed, { times }) => (times === 1 ? [typed('mycelium')] : [])),
    isFailure: ({ names }) => names.length === 0,
  }).option('--loudly')
  await toy.parseAsync(['repeat', ...words, '--data-dir', '/nonexistent'], { from: 'user' })
  return seen
}

it('sends the arguments and its own options, and prints a sentence and a table', async () => {
  expect(await repeat('ann')).toEqual({
    input: { name: 'ann', times: 2 },
    schema: 'mycelium.toy.repeat/1',
    value: { names: ['ann', 'ann'] },
    lines: ['2 times by myc', 'NAME', 'ann', 'ann'],
    exitCode: 0,
  })
})

it('prints loaded lines last, and sends an option that was added afterwards', async () => {
  expect(await repeat('ann', '--times', '1', '--loudly')).toMatchObject({
    input: { loudly: true },
    lines: ['1 times by myc', 'NAME', 'ann', 'myc'],
  })
})

it('replaces a table without rows, and fails if the command says so', async () => {
  expect(await repeat('--times', '0')).toMatchObject({
    lines: ['0 times by myc', 'myc toy'],
    exitCode: 1,
  })
})

it('refuses an argument that does not match its schema', async () => {
  await expect(repeat('A!')).rejects.toThrow('"A!" must be 1 to 63')
})
