import type { AddCommand } from '@mycelium/component/cli'
import { InvalidArgumentError, Option } from 'commander'
import { addProjectOptions, mebibytes, repeated } from './deploy-options.ts'
import { LETTERS } from './run-letters.ts'
import type { RunOptions } from './run-service.ts'

/** Adds `mycelium run`. */
export const addRun: AddCommand = (program, act) => {
  const run = program
    .command('run')
    .description('Runs an image as a project of one service, with the options of docker run.')
    .argument('<image>', 'of a registry, or an archive as ./app.tar')
    .argument('[command...]', "in place of the image's; options stand before the image")
    .option('-e, --env <name[=value]>', 'a variable; without a value, that of this shell', repeated)
    .option('--env-file <file>', 'lines of the same; may be repeated', repeated)
    .option('-m, --memory <size>', 'limit of the container, as 512m', mebibytes(6, 1_000_000))
    .option('--guest-memory <size>', '(default: enough for that limit)', mebibytes(64, 1_048_576))
    .option('--cpus <count>', 'limit of the container, as 1.5; the guest has enough', processors)
  for (const [flags, key, help] of LETTERS) {
    const option = new Option(flags, help).hideHelp(help === undefined)
    run.addOption(key.endsWith('[]') ? option.argParser(repeated) : option)
  }
  for (const flags of ['--mount <fields>', '--ulimit <limit>'])
    run.addOption(new Option(flags).argParser(repeated).hideHelp())
  for (const flags of ['-d, --detach', '--rm']) run.addOption(new Option(flags).hideHelp())
  run.option('--replace', 'change the project of this name; its volumes stay')
  addProjectOptions(run).action(
    act(async (options: RunOptions, context) => {
      const { runImage } = await import('./run-action.ts')
      return await runImage(run.args, options, context)
    }),
  )
}

function processors(text: string): number {
  if (Number(text) >= 0.01 && Number(text) <= 255) return Number(text)
  throw new InvalidArgumentError('It must be a number from 0.01 to 255.')
}
