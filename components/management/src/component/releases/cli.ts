import { type AddCommand, addPlaceOptions, lazyActions, repeated } from '@mycelium/component/cli'
import type { Command } from 'commander'

/** Adds `mycelium release key|trust|pack|sign`. None of them needs a daemon. */
export const addRelease: AddCommand = (program, act) => {
  const group = program.command('release').description('Make, sign and trust releases for upgrade')
  const run = lazyActions(act, () => import('./cli-actions.ts'))
  const add = (verb: Parameters<typeof run>[0], description: string): Command =>
    group.command(verb).description(description).action(run(verb))
  add('key', 'Make a signing key, and print its public key').argument(
    '<file>',
    'file of the private key; an existing key is kept',
  )
  addPlaceOptions(
    add('trust', 'Let this machine run what a key has signed').argument('<key>', 'public key'),
  )
  add('pack', 'Pack this program and its Node as a signed release')
    .argument('<file>', 'file to write')
    .requiredOption('--key <file>', 'private key to sign with')
    .option('--as <version>', "version of the release (default: the program's)")
    .option('--from <dir>', 'pack this build of @mycelium/node instead')
    .option(
      '--node <arch=path>',
      'include this Node, as x64=PATH or arm64=PATH (repeatable)',
      repeated,
    )
  add('sign', 'Add a signature to a release or a component')
    .argument('<file>', 'signed file')
    .requiredOption('--key <file>', 'private key to sign with')
}
