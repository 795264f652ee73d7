import { type AddCommand, addNodeOptions, integer } from '@mycelium/component/cli'
import { type Command, Option } from 'commander'
import { type Commands, PROJECT_COMMANDS, UPDATED_PARTS } from '../commands.ts'
import type { ACTIONS, Options } from './day-to-day-actions.ts'

const PROJECT = ['<project>', 'its name'] as const
const SERVICES = ['[services...]', 'only these'] as const

/** Adds the commands for projects that there are. */
export const addDayToDay: AddCommand = (program, act) => {
  const add = (word: keyof typeof ACTIONS, name: keyof Commands): Command => {
    const command = program.command(word).description(PROJECT_COMMANDS[name].summary)
    return addNodeOptions(command).action(
      act(async (options: Options, context) => {
        const { ACTIONS } = await import('./day-to-day-actions.ts')
        return await ACTIONS[word](command.args, options, context)
      }),
    )
  }
  add('ps', 'project.list').argument('[project]', 'only this one')
  add('logs', 'project.logs')
    .argument(...PROJECT)
    .argument(...SERVICES)
    .option('-f, --follow', 'go on with what they print from now on')
    .option('-n, --tail <lines>', 'only the last of each', integer(0, Number.MAX_SAFE_INTEGER))
  add('exec', 'project.exec')
    .argument(...PROJECT)
    .argument('<service>', 'in which it runs')
    .argument('<command...>', 'a program and its arguments')
    .option('-T, --no-terminal', 'give it no terminal, though this is one')
    .option('-u, --user <user>', 'as this user')
    .option('-w, --workdir <folder>', 'in this folder')
    // Fingers type Docker's -it, which is what happens anyway.
    .addOption(new Option('-i').hideHelp())
    .addOption(new Option('-t').hideHelp())
  for (const word of ['restart', 'stop', 'start'] as const)
    add(word, `project.${word}`)
      .argument(...PROJECT)
      .argument(...SERVICES)
  add('update', 'project.update')
    .argument(...PROJECT)
    .addOption(
      new Option('--only <part>', 'a newer system restarts all services').choices(UPDATED_PARTS),
    )
  add('rm', 'project.remove')
    .argument(...PROJECT)
    .option('--volumes', 'yes, delete its volumes, files and passwords')
}
