import {
  type AddCommand,
  addNodeOptions,
  type AddPlainCommand,
  integer,
  lazyActions,
  mebibytes,
  plainCommands,
  printVerbatim,
  repeated,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { COMPUTE_MS_DEFAULT, COMPUTE_MS_MAX, MEMORY_BYTES_MAX } from '../constants.ts'
import { PROCESS_COMMANDS } from './commands.ts'

const MEMORY_MIB_MAX = MEMORY_BYTES_MAX / 2 ** 20
const NAME = ['<name>', 'name of the process'] as const
const MODULE_HELP = 'a .wasm file for WASI preview 1'
const CPU_FLAGS = '--cpu-seconds <seconds>'
const CPU_HELP = 'CPU time that it may use without waiting for input'
const CLOSE_HELP = "end the reader's input when the output ends"

const seconds = integer(1, COMPUTE_MS_MAX / 1_000)

/** Adds `mycelium process`. */
export const addProcess: AddCommand = (program, act) => {
  const group = program
    .command('process')
    .description('Run WASI programs on three nodes in lock-step')
  const run = lazyActions(act, () => import('./cli-actions.ts'))
  const add = (verb: 'run' | 'attach' | 'logs'): Command =>
    addNodeOptions(group.command(verb))
      .description(PROCESS_COMMANDS[`process.${verb}`].summary)
      .action(run(verb))
  const addPlain = plainCommands(group, act, PROCESS_COMMANDS)
  addPlain('process.list', {
    isDefault: true,
    loadLines: async () => (await import('./cli-render.ts')).renderList,
  })
  add('run')
    .argument('<module>', MODULE_HELP)
    .argument('[args...]', "the program's arguments; put -- before them")
    .option('--name <name>', "name of the process (default: the file's)")
    .option('--listen <[host:]port>', 'give it a socket, reached at this address of this node')
    .option('--everywhere', 'listen at that address on every node')
    .option('--env <name[=value]>', 'set a variable, or pass one on; repeatable', repeated)
    .option('--copy <path[:target]>', 'copy a file or directory into it; repeatable', repeated)
    .option(
      '--memory <size>',
      `limit of memory and files (default: ${MEMORY_MIB_MAX}m)`,
      mebibytes(1, MEMORY_MIB_MAX),
    )
    .option(CPU_FLAGS, `${CPU_HELP} (default: ${COMPUTE_MS_DEFAULT / 1_000})`, seconds)
    .option('--on <node>', 'a node for one of its first replicas; repeatable', repeated)
    .option('--pipe-to <name>', 'send all of its output to that process')
    .option('--close', `with --pipe-to: ${CLOSE_HELP}`)
  group
    .command('prepare')
    .description('Prepare a module once, so that it starts without the wait')
    .argument('<module>', MODULE_HELP)
    .argument('<prepared>', 'the new file')
    .action(lazyActions(act, () => import('./cli-prepare.ts'))('prepareFile'))
  printVerbatim(add('attach').argument(...NAME))
    .option('-f, --follow', 'stay attached after the end of the input')
    .option('--close', "pass the end of the input on, and wait for the process's exit")
  printVerbatim(add('logs').argument(...NAME)).option(
    '-f, --follow',
    'go on until the process exits',
  )
  addChanges(addPlain)
}

function addChanges(add: AddPlainCommand<typeof PROCESS_COMMANDS>): void {
  add('process.pipe', {
    arguments: { name: NAME, to: ['<reader>', 'the process that reads'] },
    input: ({ close, ...ends }: { name: string; to: string; close?: true }) => ({
      ...ends,
      closes: close,
    }),
    value: (_, { name, to }) => ({ name, to }),
    sentence: (_, { name, to }) => `The output of ${name} goes to ${to}.`,
  }).option('--close', CLOSE_HELP)
  add('process.move', {
    arguments: { name: NAME },
    loadLines: async () => {
      const { renderPlace } = await import('./cli-render.ts')
      return (view) => [renderPlace(view)]
    },
  })
    .requiredOption('--from <node>', 'the node that gives its replica up')
    .option('--to <node>', 'the node that gets it (default: the one with the fewest)')
  add('process.change', {
    arguments: { name: NAME },
    value: (_, input) => input,
    sentence: (_, { name, cpuSeconds }) => `${name} may compute for ${cpuSeconds} s at a time.`,
  }).requiredOption(CPU_FLAGS, CPU_HELP, seconds)
  add('process.kill', {
    arguments: { name: NAME },
    value: (_, input) => input,
    sentence: (_, { name }) => `${name} was killed, and its memory and files are deleted.`,
  })
}
