import {
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  integer,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import type { ACTIONS, Options } from './cli-actions.ts'
import { DNS_WAIT_SECONDS_MAX, HTTPS_COMMANDS } from './commands.ts'

/** Adds `mycelium domain` and `mycelium https`. */
export const addHttps: AddCommand = (program, act) => {
  const define = (name: keyof typeof ACTIONS, command: Command): void => {
    if (name !== 'ca') command.description(HTTPS_COMMANDS[name].summary)
    addNodeOptions(command).action(
      act(async (options: Options, context) =>
        (await import('./cli-actions.ts')).ACTIONS[name](command.args[0] ?? '', options, context),
      ),
    )
  }
  const domain = program.command('domain').description('Give projects HTTPS names in your domain')
  define('domain.show', addDefaultCommand(domain, 'show'))
  const setting = domain
    .command('set')
    .argument('<domain>', 'a domain that you own, such as example.org or home.example.org')
    .requiredOption('--dns <provider>', "its DNS provider, by acme.sh's name, such as cf")
    .requiredOption('--env-file <file>', "read the provider's credentials from this file")
    .option('--acme-server <url>', "directory of the CA (default: Let's Encrypt)")
    .option('--acme-ca <file>', 'trust this certificate for a private ACME server')
    .option(
      '--dns-wait <seconds>',
      'wait this long for DNS records (default: until public resolvers have them)',
      integer(1, DNS_WAIT_SECONDS_MAX),
    )
  define('domain.set', setting)
  define('domain.remove', domain.command('remove').alias('rm'))
  const https = program.command('https').description('List and renew the certificates of projects')
  define('https.list', addDefaultCommand(https, 'list'))
  define('https.renew', https.command('renew').argument('<project>', 'project name'))
  define('ca', https.command('ca').description("Print the certificate of the network's CA"))
}
