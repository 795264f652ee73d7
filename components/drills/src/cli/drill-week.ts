import { integer } from '@mycelium/component/cli'
import { type Command, Option } from 'commander'
import { SICK_FAULTS } from '../drill/sick/faults.ts'
import { OPERATIONS, VICTIMS } from '../drill/week/options.ts'
import { listOf, namesOf, slack } from './drill-options.ts'

/** Adds `mycelium drill week`, without its action. */
export function addWeekDrill(drill: Command): Command {
  const known = Object.fromEntries(OPERATIONS.map((one) => [one, one]))
  return drill
    .command('week')
    .description("Cut the power during an owner's work, and check the data, verdict and advice")
    .option('--seed <number>', 'random seed for the steps and the failures', integer(1), 1)
    .addOption(
      new Option('--steps <list>', `operations: ${OPERATIONS.join(', ')}`)
        .argParser(listOf(known))
        .default(undefined, 'four, by the seed'),
    )
    .addOption(new Option('--victim <role>', 'what loses power in each step').choices(VICTIMS))
    .addOption(
      new Option('--faults <list>', `what follows each power failure: ${namesOf(SICK_FAULTS)}`)
        .argParser(listOf(SICK_FAULTS))
        .default(undefined, 'by the seed, or none with --steps'),
    )
    .addOption(slack())
}
