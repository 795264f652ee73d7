import {
  type AddCommand,
  addNodeOptions,
  lazyActions,
  plainCommands,
  printVerbatim,
  yesOption,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { DEPLOY_SILENCE_MS_MAX } from '../../constants.ts'
import { PATH_FORMS } from '../../core/data/path-forms.ts'
import { PROJECT_COMMANDS } from '../commands.ts'

const PROJECT = ['<project>', 'project name'] as const

const loadActions = () => import('./data-actions.ts')
const loadLines = () => import('./data-lines.ts')

/** Adds `mycelium cp` and `mycelium data`. */
export const addDataCommands: AddCommand = (program, act) => {
  const run = lazyActions(act, loadActions)
  const add = (parent: Command, word: 'cp' | 'rm' | 'compose'): Command =>
    addNodeOptions(parent.command(word)).action(run(word))
  printVerbatim(add(program, 'cp'))
    .description('Copy files into or out of a project')
    .argument('<source>', `local path, ${PATH_FORMS}; - reads a tar archive`)
    .argument('<destination>', 'the same forms; - writes a tar archive')
    .option('-L, --follow-link', 'copy the target of a symbolic link that is the source')
    .option('-a, --archive', 'keep owners and modes, which is the default')
  const data = printVerbatim(program.command('data')).description(
    "Inspect and remove a project's volumes and files",
  )
  const addPlain = plainCommands(data, act, PROJECT_COMMANDS)
  addPlain('project.volumes', {
    description: "List a project's volumes with their sizes and users",
    arguments: { name: PROJECT },
    loadLines: async () => (await loadLines()).volumeLines,
  })
  addPlain('project.remove-volume', {
    word: 'delete-volume',
    description: 'Delete a volume of a project that no service uses',
    arguments: { name: PROJECT, volume: ['<volume>', 'name of the volume'] },
    lines: ({ volume }) => [`The volume ${volume} and its data are deleted.`],
  })
  addPlain('project.files', {
    word: 'ls',
    description: 'List files in a volume or a bind mount of a project',
    arguments: { path: ['<path>', PATH_FORMS] },
    loadInput: async () => (await loadActions()).requirePlace,
    loadLines: async () => (await loadLines()).fileLines,
  })
  add(data, 'rm')
    .description('Remove files from a volume or a bind mount of a project')
    .argument('<path>', PATH_FORMS)
    .option('-r, --recursive', 'remove a directory with its files, or empty a whole volume')
    .addOption(yesOption('do not ask at a terminal before removing a directory on a share'))
  addPlain('project.passwords', {
    description: "Print a project's passwords in the format of .env",
    arguments: { name: PROJECT },
    loadLines: async () => (await loadLines()).passwordLines,
  })
  add(data, 'compose')
    .description("Print a project's deployed Compose file")
    .argument(...PROJECT)
    .argument('[directory]', 'write it there instead, with its env files')
    .addOption(yesOption('do not ask at a terminal if that directory is in use'))
  addPlain('project.deploy-log', {
    description: "Print the output of a project's last deploy",
    arguments: { name: PROJECT },
    silenceMs: () => DEPLOY_SILENCE_MS_MAX,
    lines: ({ lines }, _, { name }) =>
      lines.length > 0 ? lines : [`No output of a deploy of ${name} is kept.`],
  })
}
