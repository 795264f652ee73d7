import { type AddCommand, addPlaceOptions, lazyActions } from '@mycelium/component/cli'

/** Adds `mycelium install --systemd`. */
export const addInstall: AddCommand = (program, act) => {
  const command = program
    .command('install')
    .description('Install the node as a service that starts at boot')
    .option('--systemd', 'install a systemd unit')
    .option('--print', 'print the unit instead of writing it')
    .option('--writable <dir>', 'let the installed unit write to this directory, and restart it')
    .option('--kubernetes', "lift the installed unit's sandbox for pods, and restart it")
    .option('--no-kubernetes', 'put that sandbox back, and restart the unit')
  addPlaceOptions(command).action(lazyActions(act, () => import('./cli-actions.ts'))('install'))
}
