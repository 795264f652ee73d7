import {
  type AddCommand,
  addNodeOptions,
  integer,
  lazyActions,
  plainCommands,
  printVerbatim,
  yesOption,
} from '@mycelium/component/cli'
import { type Command, Option } from 'commander'
import { DAYS, UPDATED_PARTS } from '../../constants.ts'
import { PROJECT_COMMANDS } from '../commands.ts'

const PROJECT = ['<project>', 'project name'] as const
const SERVICES = ['[services...]', 'limit the command to these services'] as const

const DESCRIPTIONS = {
  ps: 'List projects and the status of their services',
  logs: "Show the logs of a project's services",
  exec: "Run a command in a project's service",
  restart: 'Restart a project or some of its services',
  stop: 'Stop a project or some services, keeping the data',
  start: 'Start a project or some of its services',
  update: "Update a project's images, kernel and container engine",
  rm: 'Remove a project and all its data',
}

const load = () => import('./project-actions.ts')

/** Adds the commands that operate on existing projects. */
export const addProjectCommands: AddCommand = (program, act) => {
  const run = lazyActions(act, load)
  const add = (word: 'logs' | 'exec' | 'update'): Command =>
    addNodeOptions(program.command(word).description(DESCRIPTIONS[word])).action(run(word))
  const addPlain = plainCommands(program, act, PROJECT_COMMANDS)
  addPlain('project.list', {
    word: 'ps',
    description: DESCRIPTIONS.ps,
    arguments: { name: ['[project]', 'show only this project'] },
    input: ({ name }) => ({ name, withUsage: true }),
    loadLines: async () => (await load()).listLines,
  })
  printVerbatim(add('logs'))
    .argument(...PROJECT)
    .argument(...SERVICES)
    .option('-f, --follow', 'keep printing new output')
    .option(
      '-n, --tail <lines>',
      'show only this many recent lines of each service',
      integer(0, Number.MAX_SAFE_INTEGER),
    )
  addExecOptions(printVerbatim(add('exec')))
  for (const word of ['restart', 'stop', 'start'] as const)
    addPlain(`project.${word}`, {
      description: DESCRIPTIONS[word],
      arguments: { name: PROJECT, services: SERVICES },
      loadLines: async () => (await load()).changeLines,
      isFailure: ({ project }) => word !== 'stop' && project.state === 'degraded',
    })
  addUpdateOptions(add('update'))
  addPlain('project.remove', {
    word: 'rm',
    description: DESCRIPTIONS.rm,
    arguments: { name: PROJECT },
    sentence: (_, { name }) => `${name} and its data are removed.`,
  })
    .option('--volumes', 'confirm that its volumes, files and passwords are deleted')
    .addOption(yesOption('the same as --volumes').implies({ volumes: true }))
}

function addExecOptions(exec: Command): void {
  exec
    .argument(...PROJECT)
    .argument('<service>', 'service to run the command in; -- stands for the only one')
    .argument('[command...]', 'program and its arguments')
    .usage('[options] <project> <service> <command...>')
    .option('-T, --no-terminal', 'do not allocate a terminal')
    .option('-u, --user <user>', 'run as this user')
    .option('-w, --workdir <dir>', 'run in this working directory')
    .option(
      '--one-off',
      "run in a new container with the service's volumes and environment, and remove it afterwards",
    )
    .addOption(
      new Option(
        '--entrypoint <program>',
        "replace the service's entrypoint; implies --one-off",
      ).implies({ oneOff: true }),
    )
    // Accept Docker's habitual -it, which is the default here.
    .addOption(new Option('-i').hideHelp())
    .addOption(new Option('-t').hideHelp())
}

function addUpdateOptions(update: Command): void {
  update
    .argument('[project]', 'project name')
    .addOption(
      new Option(
        '--only <part>',
        'update only this part; a system update restarts all services',
      ).choices(UPDATED_PARTS),
    )
    .addOption(new Option('--check', 'only ask what is newer').conflicts('schedule'))
    .option(
      '--schedule <window>',
      'update the images, or with --only system the system, in a window such as 03:00-05:00; ' +
        "off ends that, and network follows the network's window",
    )
    .addOption(new Option('--day <day>', 'open the window only on this day').choices(DAYS))
    .option('--time-zone <zone>', "the window's time zone (default: this machine's)")
    .option('--all', "set the network's window, for all projects without their own")
}
