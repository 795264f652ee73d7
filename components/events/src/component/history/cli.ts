import { type AddCommand, addNodeOptions, integer, lazyActions } from '@mycelium/component/cli'
import { EVENTS_LISTED_MAX } from '../../constants.ts'
import { HISTORY_COMMANDS } from './commands.ts'

/** Adds `mycelium events`. */
export const addEvents: AddCommand = (program, act) => {
  const command = program
    .command('events')
    .description(HISTORY_COMMANDS['events.list'].summary)
    .argument('[subject]', 'show only the events of this service or machine')
    .option('--since <time>', 'show no earlier events: 30m, 2h, 7d, or "2027-01-31 08:00"')
    .option('--before <time>', 'show only earlier events')
    .option('-n, --limit <count>', 'show at most this many', integer(1, EVENTS_LISTED_MAX), 50)
  addNodeOptions(command).action(lazyActions(act, () => import('./cli-actions.ts'))('showEvents'))
}
