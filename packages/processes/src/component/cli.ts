import {
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  integer,
  mebibytes,
  printVerbatim,
  repeated,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { COMPUTE_MS_DEFAULT, COMPUTE_MS_MAX, MEMORY_BYTES_MAX } from '../constants.ts'
import type { ACTIONS } from './cli-actions.ts'
import { PROCESS_COMMANDS } from './commands.ts'

const MEMORY_MIB_MAX = MEMORY_BYTES_MAX / 2 ** 20
const MODULE_HELP = 'a .wasm file for WASI preview 1'
const CPU_FLAGS = '--cpu-seconds <seconds>'
const CPU_HELP = 'CPU time that it may use without waiting for input'
const CLOSE_HELP = "end the reader's input when the output ends"

/** Adds `mycelium process`. */
export const addProcess: AddCommand = (program, act) => {
  const group = program
    .command('process')
    .description('Run WASI programs on three nodes in lock-step')
  const add = (verb: keyof typeof ACTIONS): Command => {
    const command = verb === 'list' ? addDefaultCommand(group, verb) : group.command(verb)
    return addNodeOptions(command.description(PROCESS_COMMANDS[`process.${verb}`].summary)).action(
      act(async (options: object, context) => {
        const { ACTIONS } = await import('./cli-actions.ts')
        // SAFETY: each command declares the arguments and options that its action reads.
        return await ACTIONS[verb](command.args as never, options as never, context)
      }),
    )
  }
  const named = (verb: keyof typeof ACTIONS): Command =>
    add(verb).argument('<name>', 'name of the process')
  const seconds = integer(1, COMPUTE_MS_MAX / 1_000)
  add('list')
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
    .action((file: string, target: string, ...rest: unknown[]) =>
      act(async (_, context) => {
        const { prepareFile } = await import('./cli-prepare.ts')
        return await prepareFile({ file, target }, context)
      })(...rest),
    )
  printVerbatim(named('attach'))
    .option('-f, --follow', 'stay attached after the end of the input')
    .option('--close', "pass the end of the input on, and wait for the process's exit")
  printVerbatim(named('logs')).option('-f, --follow', 'go on until the process exits')
  named('pipe').argument('<reader>', 'the process that reads').option('--close', CLOSE_HELP)
  named('move')
    .requiredOption('--from <node>', 'the node that gives its replica up')
    .option('--to <node>', 'the node that gets it (default: the one with the fewest)')
  named('change').requiredOption(CPU_FLAGS, CPU_HELP, seconds)
  named('kill')
}
