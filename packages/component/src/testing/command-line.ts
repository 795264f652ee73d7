/** Runs the command lines of components in this process. */
import { Command } from 'commander'
import type { Act, Action } from '../cli/context.ts'
import { declaredCommands } from '../cli/declared-commands.ts'
import { createOutput } from '../cli/output.ts'
import type { Component } from '../contract/component.ts'
import { UsageError } from '../errors.ts'
import type { TestOutput } from './types.ts'

interface CommandLineInit {
  readonly components: readonly Component[]
  /** The data directory of the node, in which its admin socket is. */
  readonly dataDir: string
  readonly signal: AbortSignal
}

export async function runCommandLine(
  words: readonly string[],
  { components, dataDir, signal }: CommandLineInit,
): Promise<TestOutput> {
  const ended = { exitCode: 0, stdout: '', stderr: '' }
  const streamOf = (name: 'stdout' | 'stderr') => ({
    write: (text: string) => void (ended[name] += text),
  })
  const streams = { stdout: streamOf('stdout'), stderr: streamOf('stderr') }
  const output = await createOutput(streams, {
    format: 'table',
    terminals: { stdout: false, stderr: false },
    typed: (text) => text,
    names: new Map(),
  })
  const offline = (name: string): Promise<never> =>
    Promise.reject(new UsageError(`${name} works only without a daemon`))
  const act: Act =
    <Options>(action: Action<Options>) =>
    async (...given) => {
      // Commander gives the arguments, then the options, then the command.
      const options = { ...(given.at(-2) as Options), dataDir }
      ended.exitCode = await action(options, { ...output, signal, offline })
    }
  const program = new Command('mycelium')
    .exitOverride()
    .configureOutput({ writeOut: streams.stdout.write, writeErr: streams.stderr.write })
  for (const { cli, commands } of components) (cli ?? declaredCommands(commands))(program, act)
  await program.parseAsync(words, { from: 'user' })
  return ended
}
