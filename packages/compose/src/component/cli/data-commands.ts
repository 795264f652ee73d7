import { type AddCommand, addNodeOptions, printVerbatim, yesOption } from '@mycelium/component/cli'
import type { Command } from 'commander'
import { PATH_FORMS } from '../../core/data/path-forms.ts'
import type { DATA_ACTIONS, DataOptions } from './data-actions.ts'

const PROJECT = ['<project>', 'project name'] as const

/** Adds `mycelium cp` and `mycelium data`. */
export const addDataCommands: AddCommand = (program, act) => {
  const add = (parent: Command, word: keyof typeof DATA_ACTIONS): Command => {
    const command = printVerbatim(parent.command(word))
    return addNodeOptions(command).action(
      act(async (options: DataOptions, context) => {
        const { DATA_ACTIONS } = await import('./data-actions.ts')
        return await DATA_ACTIONS[word](command.args, options, context)
      }),
    )
  }
  add(program, 'cp')
    .description('Copy files into or out of a project')
    .argument('<source>', `local path, ${PATH_FORMS}; - reads a tar archive`)
    .argument('<destination>', 'the same forms; - writes a tar archive')
    .option('-L, --follow-link', 'copy the target of a symbolic link that is the source')
    .option('-a, --archive', 'keep owners and modes, which is the default')
  const data = program
    .command('data')
    .description("Inspect and remove a project's volumes and files")
  add(data, 'volumes')
    .description("List a project's volumes with their sizes and users")
    .argument(...PROJECT)
  add(data, 'delete-volume')
    .description('Delete a volume of a project that no service uses')
    .argument(...PROJECT)
    .argument('<volume>', 'name of the volume')
  add(data, 'ls')
    .description('List files in a volume or a bind mount of a project')
    .argument('<path>', PATH_FORMS)
  add(data, 'rm')
    .description('Remove files from a volume or a bind mount of a project')
    .argument('<path>', PATH_FORMS)
    .option('-r, --recursive', 'remove a directory with its files, or empty a whole volume')
    .addOption(yesOption('do not ask at a terminal before removing a directory on a share'))
  add(data, 'passwords')
    .description("Print a project's passwords in the format of .env")
    .argument(...PROJECT)
  add(data, 'compose')
    .description("Print a project's deployed Compose file")
    .argument(...PROJECT)
    .argument('[directory]', 'write it there instead, with its env files')
    .addOption(yesOption('do not ask at a terminal if that directory is in use'))
  add(data, 'deploy-log')
    .description("Print the output of a project's last deploy")
    .argument(...PROJECT)
}
