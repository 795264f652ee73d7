import {
  type AddCommand,
  lazyActions,
  mebibytes,
  repeated,
  yesOption,
} from '@mycelium/component/cli'
import { InvalidArgumentError, Option } from 'commander'
import { addProjectOptions } from '../deploy/options.ts'
import { DOCKER_OPTIONS } from './docker-options.ts'

/** Adds `mycelium run`. */
export const addRun: AddCommand = (program, act) => {
  const run = program
    .command('run')
    .description('Run a container image, with the options of docker run')
    .argument('<image>', 'image in a registry, or an archive such as ./app.tar')
    .argument('[command...]', "command that replaces the image's; put options before the image")
    .option(
      '-e, --env <name[=value]>',
      'set a variable; without a value, copy it from this shell (repeatable)',
      repeated,
    )
    .option('--env-file <file>', 'read variables from this file (repeatable)', repeated)
    .option('-m, --memory <size>', 'container memory limit, such as 512m', mebibytes(6, 1_000_000))
    .option(
      '--guest-memory <size>',
      "guest memory (default: enough for the container's limit)",
      mebibytes(64, 1_048_576),
    )
    .option(
      '--cpus <count>',
      'container CPU limit, such as 1.5; the guest is sized to fit',
      processors,
    )
  for (const [flags, key, help] of DOCKER_OPTIONS) {
    const option = new Option(flags, help).hideHelp(help === undefined)
    run.addOption(key.endsWith('[]') ? option.argParser(repeated) : option)
  }
  for (const flags of ['--mount <fields>', '--ulimit <limit>'])
    run.addOption(new Option(flags).argParser(repeated).hideHelp())
  for (const flags of ['-d, --detach', '--rm']) run.addOption(new Option(flags).hideHelp())
  run.option('--replace', 'replace the project of the same name and keep its volumes')
  run.addOption(yesOption('do not ask at a terminal'))
  addProjectOptions(run).action(lazyActions(act, () => import('./action.ts'))('runImage'))
}

function processors(text: string): number {
  if (Number(text) >= 0.01 && Number(text) <= 255) return Number(text)
  throw new InvalidArgumentError('It must be a number from 0.01 to 255.')
}
