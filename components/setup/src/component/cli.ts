import { type AddCommand, addPlaceOptions } from '@mycelium/component/cli'
import type { InstallOptions } from './cli-actions.ts'

/** Adds `mycelium install --systemd`. */
export const addInstall: AddCommand = (program, act) => {
  addPlaceOptions(
    program
      .command('install')
      .description('Install the node as a service that starts at boot')
      .option('--systemd', 'install a systemd unit')
      .option('--print', 'print the unit instead of writing it')
      .option('--writable <dir>', 'let the installed unit write to this directory, and restart it')
      .option('--kubernetes', "lift the installed unit's sandbox for pods, and restart it")
      .option('--no-kubernetes', 'put that sandbox back, and restart the unit'),
  ).action(
    act(async (options: InstallOptions, context) => {
      const { install } = await import('./cli-actions.ts')
      return await install(options, context)
    }),
  )
}
